import { commonCommands, destroyArgs, upArgs, type Command } from "../commands";

export const commands: readonly Command[] = [
  // The account is part of the claim and cannot be replaced separately.
  ...commonCommands.filter(({ name }) => name !== "replace-access"),
  // Repeats the create for the existing bucket with different settings.
  {
    name: "change-config",
    from: ["standing"],
    to: "standing",
    args: upArgs,
    change: ({ isConfigChanged = false, ...choice }) => ({ ...choice, isConfigChanged: !isConfigChanged }),
  },
  {
    name: "rotate",
    from: ["standing"],
    to: "rotated",
    args: upArgs,
    change: (choice) => ({ ...choice, rotation: "now" }),
  },
  { name: "destroy", from: ["standing", "rotated"], to: "empty", args: destroyArgs },
  // Creates a claim together with one in another namespace whose class names the same bucket.
  {
    name: "share",
    from: ["empty"],
    to: "shared",
    args: upArgs,
    change: (choice) => ({ ...choice, guest: "beside" }),
  },
  { name: "finish", from: ["shared"], to: "empty", args: destroyArgs },
];
