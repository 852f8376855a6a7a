import assert from "node:assert/strict";
import { WordMask } from "../../../../provider/util/secrets/secret-mask";

describe("WordMask", () => {
  const mask = new WordMask();
  for (const value of ["hunter2", "a.b+c", "secret", " "]) mask.remember(value);

  it("masks a value that is not adjacent to a letter or digit", () => {
    assert.equal(mask.apply("password=hunter2, or (a.b+c)"), "password=[secret], or ([secret])");
    assert.equal(mask.apply("xhunter2 hunter22 axb+c"), "xhunter2 hunter22 axb+c");
  });

  it("leaves masked text unchanged, and all text if it has no values", () => {
    assert.equal(mask.apply("[secret] and secret"), "[secret] and [secret]");
    assert.equal(new WordMask().apply("hunter2 []"), "hunter2 []");
  });
});
