import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { type CloudInstance, instancesFile } from '../../../../kubernetes/addons/cloud/protocol.js'
import { writePrivateFile } from '../../drivers/data-dir.js'

/** Replaces the list that the cloud add-on's local provider reads. */
export async function writeInstances(dataDirectory: string, instances: readonly CloudInstance[]): Promise<void> {
  const directory = join(dataDirectory, 'addons', 'cloud')
  await mkdir(directory, { recursive: true, mode: 0o750 })
  await writePrivateFile(join(directory, instancesFile), JSON.stringify(instances))
}
