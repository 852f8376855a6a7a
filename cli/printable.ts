export { oneLine, printable } from "../provider/util/printable";
