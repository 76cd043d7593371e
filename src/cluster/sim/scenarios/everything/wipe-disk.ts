import type { Disk } from '../../../../store/disk.js'
import type { ScenarioContext } from '../../scenario-context.js'

/** Removes all files of a stopped replica, and resolves with its empty disk. */
export async function wipeDisk({ context, store }: ScenarioContext, name: string): Promise<Disk> {
  const disk = store.disk(name).mount(context.clock)
  for (const file of await disk.list()) await disk.remove(file)
  return disk
}
