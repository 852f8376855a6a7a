import fc from "fast-check";
import { xorshift128plus } from "pure-rand/generator/xorshift128plus";

/**
 * Draws values without bias. The same seed gives the same values. Unlike `fc.sample`, this returns them at once, so a
 * suite can declare a test for each.
 */
export function samples<T>(arbitrary: fc.Arbitrary<T>, seed: number, count: number): T[] {
  const generator = xorshift128plus(seed);
  return Array.from({ length: count }, () => {
    generator.jump();
    return arbitrary.generate(new fc.Random(generator), undefined).value;
  });
}
