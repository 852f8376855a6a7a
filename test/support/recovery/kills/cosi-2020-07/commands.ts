import { commonCommands, destroyArgs, upArgs, type Command } from "../commands";

export const commands: readonly Command[] = [
  ...commonCommands,
  { name: "destroy", from: ["standing"], to: "empty", args: destroyArgs },
  // Creates a bucket together with a guest request that binds to it.
  {
    name: "share",
    from: ["empty"],
    to: "shared",
    args: upArgs,
    change: (choice) => ({ ...choice, guest: "beside" }),
  },
  // Deletes the original request. The bucket remains while the guest is bound.
  {
    name: "leave",
    from: ["shared"],
    to: "left",
    args: upArgs,
    change: (choice) => ({ ...choice, guest: "alone" }),
  },
  // Deletes the last bound request, and with it the bucket.
  { name: "finish", from: ["left"], to: "empty", args: destroyArgs },
];
