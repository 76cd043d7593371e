/** Runs the classes in turn, so that a file that waits in real time never competes with one that computes. */
import { classes, type TestFile } from './catalog.js'

/** Calls `run` once for each file. The longest files of a class start first, so that its workers end together. */
export async function runInClasses(files: readonly TestFile[], workers: number, run: (file: string) => Promise<void>): Promise<void> {
  for (const name of classes) {
    const pending = files.filter((one) => one.class === name).sort((a, b) => b.seconds - a.seconds)
    const work = async (): Promise<void> => {
      for (let next = pending.shift(); next; next = pending.shift()) await run(next.file)
    }
    await Promise.all(Array.from({ length: name === 'alone' ? 1 : workers }, work))
  }
}
