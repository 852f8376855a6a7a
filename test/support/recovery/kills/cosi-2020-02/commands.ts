import { commonCommands, destroyArgs, upArgs, type Command } from "../commands";

export const commands: readonly Command[] = [
  // In this model the account is created with the bucket, so there is no access to replace.
  ...commonCommands.filter(({ name }) => name !== "replace-access"),
  {
    name: "move-secret",
    from: ["standing"],
    to: "standing",
    args: upArgs,
    change: ({ isSecretMoved = false, ...choice }) => ({ ...choice, isSecretMoved: !isSecretMoved }),
  },
  { name: "destroy", from: ["standing"], to: "empty", args: destroyArgs },
  // Creates a bucket together with a Bucket in another namespace that gets access to it.
  {
    name: "share",
    from: ["empty"],
    to: "shared",
    args: upArgs,
    change: (choice) => ({ ...choice, guest: "beside" }),
  },
  { name: "finish", from: ["shared"], to: "empty", args: destroyArgs },
];
