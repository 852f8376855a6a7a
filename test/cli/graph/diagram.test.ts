import assert from "node:assert/strict";
import { collapseSimilar } from "../../../cli/graph/collapse";
import { dependencyDiagram, orderDiagram, type Diagram } from "../../../cli/graph/diagram";
import { computeLayout, widthOf, type Area, type Direction } from "../../../cli/graph/layout";
import { renderMermaid } from "../../../cli/graph/mermaid";
import { renderSvg } from "../../../cli/graph/svg";
import { fixture, fixtures, graphOf } from "./fixtures";
import { canary, stateOf, type SyntheticClaim } from "./synthetic-state";
import { readXml } from "./xml";

const numbers = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const hundred: readonly SyntheticClaim[] = numbers(100).map((index) => ({
  name: `photos-${index}`,
  namespace: "shop",
}));

const folded = (text: string): Diagram => dependencyDiagram(collapseSimilar(graphOf(text)));
const whole = (text: string): Diagram => dependencyDiagram({ ...graphOf(text), more: new Map() });
const linesOf = (diagram: Diagram): string[] => renderMermaid(diagram).trimEnd().split("\n");

function overlaps(one: Area, other: Area): boolean {
  const isBeside = one.x + one.width <= other.x || other.x + other.width <= one.x;
  const isBelow = one.y + one.height <= other.y || other.y + other.height <= one.y;
  return !isBeside && !isBelow;
}

function contains(outer: Area, inner: Area): boolean {
  const isInX = outer.x <= inner.x && inner.x + inner.width <= outer.x + outer.width;
  return isInX && outer.y <= inner.y && inner.y + inner.height <= outer.y + outer.height;
}

function assertApart(areas: readonly { readonly id: string; readonly area: Area }[]): void {
  for (const [index, one] of areas.entries()) {
    for (const other of areas.slice(index + 1)) {
      assert.ok(!overlaps(one.area, other.area), `${one.id} and ${other.id} overlap`);
    }
  }
}

/** Asserts that no arrow passes behind a box other than its source or target. */
function assertAround(diagram: Diagram, direction: Direction): void {
  const { boxes, arrows } = computeLayout(diagram, direction);
  for (const { from, to, points } of arrows) {
    for (const { id, area } of boxes.filter((box) => box.id !== from && box.id !== to)) {
      for (const [index, { x, y }] of points.slice(1).entries()) {
        const before = points[index] ?? { x, y };
        // A curve stays between its ends.
        const part = {
          x: Math.min(before.x, x),
          y: Math.min(before.y, y),
          width: Math.abs(before.x - x),
          height: Math.abs(before.y - y),
        };
        assert.ok(!overlaps(part, area), `the arrow from ${from} to ${to} goes through ${id}`);
      }
    }
  }
}

describe("a diagram of 100 claims", () => {
  it("collapses claims that differ only in name", () => {
    const lines = linesOf(folded(stateOf(hundred)));
    assert.ok(lines.length < 30, `${lines.length} lines`);
    assert.equal(lines.filter((line) => line.includes("BucketClaim photos-")).length, 1);
    assert.match(lines.join("\n"), /"BucketClaim photos-0<br\/>… 99 more like it<br\/>/);
  });

  it("shows a claim separately if destroy treats it differently", () => {
    const kept: SyntheticClaim = { name: "kept", namespace: "shop", policy: "Retain" };
    const text = linesOf(folded(stateOf([...hundred, kept]))).join("\n");
    assert.match(text, /bucket bucket-kept<br\/>destroy 4: keeps the bucket/);
    assert.match(text, /99 more like it/);
  });

  it("groups claims by namespace and collapses identical namespaces", () => {
    const few = hundred.map((claim, index) => ({ ...claim, namespace: ["shop", "blog"][index % 2] ?? "" }));
    const two = linesOf(folded(stateOf(few)));
    assert.deepEqual(
      two.filter((line) => line.includes("subgraph")).map((line) => /"(.*)"/.exec(line)?.[1]),
      ["namespace blog", "namespace shop", "at rgw.example.com"],
    );
    assert.equal(two.filter((line) => line.includes("49 more like it")).length, 10);
    const many = hundred.map((claim, index) => ({ ...claim, namespace: `team-${index % 20}` }));
    const lines = linesOf(folded(stateOf(many)));
    assert.ok(lines.length < 30, `${lines.length} lines`);
    assert.match(lines.join("\n"), /… 4 more like it, 19 more namespaces with the same/);
  });

  it("shows up to three similar claims, or all of them on request", () => {
    assert.doesNotMatch(linesOf(folded(stateOf(hundred.slice(0, 3)))).join("\n"), /more like it/);
    const all = linesOf(whole(stateOf(hundred))).join("\n");
    for (const { name } of hundred) assert.ok(all.includes(`BucketClaim ${name}<br/>`));
  });

  it("has one box per destroy step", () => {
    const graph = graphOf(stateOf(hundred));
    const lines = linesOf(orderDiagram(graph, false));
    assert.match(lines[1] ?? "", /Pod shop\/photos-0: deleted<br\/>… 99 more like it"/);
    const steps = lines.filter((line) => line.includes("destroy, step"));
    assert.match(steps[2] ?? "", /revokes the account/);
    assert.match(steps[3] ?? "", /DELETES the bucket/);
    assert.equal(steps.length, 7);
    assert.ok(renderMermaid(orderDiagram(graph, true)).includes("Pod shop/photos-99: deleted"));
  });

  it("has no overlapping boxes, collapsed or not", () => {
    for (const diagram of [folded(stateOf(hundred)), whole(stateOf(hundred.slice(0, 40)))]) {
      assertApart(computeLayout(diagram, "LR").boxes);
    }
  });

  it("has no arrow behind a box, in either direction and with one or many namespaces", () => {
    const mixed = hundred.map((claim, index): SyntheticClaim => ({
      ...claim,
      namespace: `team-${index % 7}`,
      policy: index % 9 === 0 ? "Retain" : "Delete",
    }));
    for (const claims of [hundred, mixed]) {
      for (const direction of ["LR", "TB"] as const) assertAround(folded(stateOf(claims)), direction);
    }
  });

  it("is horizontal if it fits the page, and otherwise vertical if that is narrower", () => {
    const size = (diagram: Diagram): { width: number; height: number } => {
      const [, width = "", height = ""] = /width="(\d+)" height="(\d+)"/.exec(renderSvg(diagram)) ?? [];
      return { width: Number(width), height: Number(height) };
    };
    const one = folded(stateOf(hundred));
    const [right, down] = [computeLayout(one, "LR"), computeLayout(one, "TB")];
    assert.ok(down.width < right.width);
    assert.equal(size(one).width, down.width);
    const small = folded(fixture("bare.preview.json"));
    assert.equal(
      size(small).width,
      Math.min(computeLayout(small, "LR").width, computeLayout(small, "TB").width),
    );
  });
});

describe("a compact diagram", () => {
  const compact = (text: string) => dependencyDiagram(collapseSimilar(graphOf(text)), "compact");

  it("names a class in the boxes of the accesses that share it, instead of drawing crossing arrows", () => {
    const { boxes, arrows } = compact(stateOf(hundred.slice(0, 2)));
    assert.equal(boxes.filter(({ lines }) => lines.includes("class keys")).length, 2);
    assert.equal(arrows.length, boxes.length - 1);
  });

  it("calls a deployment a database only if the bundled driver creates it", () => {
    const urn = "urn:pulumi:prod::shop::pulumi-nodejs:dynamic/cosi:Deployment::orders";
    const titles = [{ postgres: { host: "db" } }, { driverName: "charts.example.com" }].map((driver) => {
      const resources = [{ urn, custom: true, inputs: { driver } }];
      return compact(JSON.stringify({ deployment: { resources } })).boxes[0]?.lines[0];
    });
    assert.deepEqual(titles, ["database orders", "deployment orders"]);
  });
});

describe("the frame of a store", () => {
  const service = { namespace: "storage", name: "main", port: 9000 };
  const secret = {
    "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
    plaintext: `"https://${canary}"`,
  };
  for (const [title, driver] of Object.entries({
    "minio.example.com:9000": { s3: { endpoint: "https://minio.example.com:9000/", region: "eu" } },
    "main.storage.svc": { s3: { service, region: "eu" } },
    "Amazon S3 eu-west-1": { s3: { region: "eu-west-1" } },
    "db.example.com:5433": { postgres: { host: "db.example.com", port: 5433 } },
    "secret-address.example.com": {
      driverName: "secret-address.example.com",
      s3: { endpoint: secret, region: "eu" },
    },
  })) {
    it(`is titled "at ${title}"`, () => {
      const urn = "urn:pulumi:prod::shop::pulumi-nodejs:dynamic/cosi:Bucket::photos";
      const resources = [{ urn, custom: true, inputs: { driver } }];
      assert.equal(folded(JSON.stringify({ deployment: { resources } })).frames[0]?.title, `at ${title}`);
    });
  }
});

describe("an SVG diagram", () => {
  for (const name of fixtures) {
    it(`is well-formed XML with non-overlapping boxes inside their frames: ${name}`, () => {
      const diagram = folded(fixture(name));
      const elements = readXml(renderSvg(diagram));
      const texts = elements.filter(({ name: tag }) => tag === "text");
      const lines = diagram.boxes.flatMap((box) => box.lines);
      assert.equal(texts.length, lines.length + diagram.frames.length + diagram.arrows.length);
      const { boxes, frames, width, height } = computeLayout(diagram, "LR");
      assertApart(boxes);
      assertApart(frames);
      for (const { id, frame, area, lines: inside } of boxes) {
        const around = frames.find((each) => each.id === frame);
        assert.ok(around === undefined || contains(around.area, area), `${id} is outside its frame`);
        assert.ok(contains({ x: 0, y: 0, width, height }, area), `${id} is outside the picture`);
        assert.ok(
          inside.every((line) => widthOf(line) < area.width),
          `a line of ${id} is too long`,
        );
      }
    });
  }

  it("is rejected at once above its size limit, with the formats that work", () => {
    assert.throws(
      () => renderSvg(whole(stateOf(hundred))),
      /has 503 boxes.* at most 400\. Use --format mermaid/,
    );
  });

  it("centres a label above a horizontal arrow, which it would otherwise interrupt", () => {
    const box = {
      lines: ["box"],
      shape: "object",
      change: undefined,
      losesData: false,
      frame: undefined,
    } as const;
    const boxes = ["a", "b"].map((id) => ({ ...box, id }));
    const svg = renderSvg({ title: "", frames: [], boxes, arrows: [{ from: "a", to: "b", label: "holds" }] });
    const [, arrowY] = /class="arrow" d="M\S+ ([\d.]+)/.exec(svg) ?? assert.fail(svg);
    const [, top, height] =
      /class="page" x="\S+ y="([\d.]+)" \S+ height="(\d+)"/.exec(svg) ?? assert.fail(svg);
    assert.ok(Number(top) + Number(height) < Number(arrowY) - 1);
  });

  it("escapes names", () => {
    const evil = `<script>alert("x")</script>&amp;'\u0007]]>`;
    const elements = readXml(renderSvg(folded(stateOf([{ name: evil, namespace: evil }]))));
    assert.ok(!elements.some(({ name }) => name === "script"));
    assert.ok(elements.some(({ text }) => text.includes("&lt;script&gt;alert(&quot;x&quot;)")));
  });

  it("has light and dark colours and no external references", () => {
    const text = renderSvg(folded(fixture("objectstorage.state.json")));
    assert.match(text, /prefers-color-scheme: dark/);
    assert.doesNotMatch(text, /var\(/);
    assert.deepEqual(text.match(/https?:[^"]*/g), ["http://www.w3.org/2000/svg"]);
  });
});

describe("a Mermaid diagram", () => {
  it("escapes names", () => {
    const evil = '"]\n  evil["#x;`<b>|&';
    const lines = linesOf(folded(stateOf([{ name: evil, namespace: "shop" }])));
    assert.ok(!lines.some((line) => line.trimStart().startsWith("evil")));
    assert.ok(lines.join("\n").includes("BucketClaim #quot;] evil[#quot;#35;x;#96;#lt;b#gt;#124;#amp;<br/>"));
    const turned = "a%%{init: x}%%\u001b[31mb\u202ec";
    const text = renderMermaid(folded(stateOf([{ name: turned, namespace: turned }])));
    assert.ok(text.includes("BucketClaim a#37;#37;{init: x}#37;#37;\\u{1b}[31mb"), text);
    assert.doesNotMatch(text, /%%|\u202e/);
    assert.ok(!text.includes("\u001b"));
  });

  it("declares each box once and connects only declared boxes", () => {
    for (const name of fixtures) {
      const { boxes, arrows } = folded(fixture(name));
      const ids = boxes.map(({ id }) => id);
      assert.equal(new Set(ids).size, ids.length);
      assert.ok(arrows.length > 0 && arrows.every(({ from, to }) => ids.includes(from) && ids.includes(to)));
    }
  });
});

describe("a diagram of resources with secrets", () => {
  it("contains no secret, even if the state or preview does", () => {
    const text = stateOf(hundred.slice(0, 5));
    assert.ok(text.includes(canary));
    const graph = graphOf(text);
    for (const diagram of [folded(text), whole(text), orderDiagram(graph, true)]) {
      assert.ok(!renderMermaid(diagram).includes("s3cr3t"));
      assert.ok(!renderSvg(diagram).includes("s3cr3t"));
    }
  });
});
