export { setMocks, withMocks, type OwnMocks, type OwnMockResult } from "./mocks";
