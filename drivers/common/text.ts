export { command, quote, shorten } from "../../provider/util/quote";
