// A TypeDoc plugin that leaves the frozen models out of the "Extended by" lists of the other pages.
import { PageEvent } from "typedoc";

/** @param {import("typedoc").Application} app */
export function load(app) {
  app.renderer.on(PageEvent.END, (page) => {
    page.contents = page.contents?.replaceAll(/(?<=# Extended by\n\n)(- .*\n)+/g, (list) =>
      list.replaceAll(/^.*cosi2020\d+\.md#.*\n/gm, ""),
    );
  });
}
