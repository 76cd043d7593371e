/**
 * Runs the seeds 1, 2, 3, ... and returns the first whose result is `wanted`, with that result. Any change to the simulator changes what
 * each seed does, so a test that needs a certain outcome searches for it.
 */
export async function firstSeed<T>(
  what: string,
  run: (seed: string) => Promise<T>,
  wanted: (result: T) => boolean,
  seedsMax = 100,
): Promise<T & { readonly seed: string }> {
  for (let number = 1; number <= seedsMax; number++) {
    const seed = String(number)
    const result = await run(seed)
    if (wanted(result)) return { ...result, seed }
  }
  throw new Error(`None of ${seedsMax} seeds gave ${what}`)
}
