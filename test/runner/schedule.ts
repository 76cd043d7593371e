/** Runs as many files at once as the cores can serve, by the share of a core that each file was measured to use. */
import type { TestFile } from './catalog.js'

/**
 * The recorded CPU time leaves out detached processes, and a file that waits on average still has bursts. So each file counts as at least
 * this much of a core, which allows three files on two cores.
 */
const loadMin = 0.6

/** The cores that a file is expected to keep busy. */
function loadOf({ class: name, seconds, cpuSeconds }: TestFile): number {
  if (name === 'virtual' || seconds === 0 || cpuSeconds === 0) return 1
  return Math.min(1, Math.max(loadMin, cpuSeconds / seconds))
}

/**
 * Calls `run` once for each file. Another file starts whenever more than half of its load is free. The longest files start first, so that
 * the run does not end with one of them, and `alone` files run last.
 */
export async function runScheduled(files: readonly TestFile[], cores: number, run: (file: string) => Promise<void>): Promise<void> {
  const isAlone = (file: TestFile): boolean => file.class === 'alone'
  const longestFirst = files.toSorted((a, b) => b.seconds - a.seconds)
  const running = new Map<TestFile, Promise<unknown>>()
  const hasRoomFor = (file: TestFile): boolean => {
    const load = [...running.keys()].reduce((sum, other) => sum + loadOf(other), 0)
    return cores - load > loadOf(file) / 2
  }
  for (const file of longestFirst.filter((one) => !isAlone(one))) {
    while (!hasRoomFor(file)) await Promise.race(running.values())
    const ended = run(file.file).then(() => running.delete(file))
    running.set(file, ended)
  }
  await Promise.all(running.values())
  for (const { file } of longestFirst.filter(isAlone)) await run(file)
}
