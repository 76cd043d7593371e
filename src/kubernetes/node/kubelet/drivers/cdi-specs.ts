/** Reads the spec files of the Container Device Interface. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../../../base/errors.js'
import { readYamlFile } from '../../../client/drivers/user-file.js'
import type { CdiSpec, CdiSpecs } from '../dra/cdi.js'

/** One driver's broken file must not affect the devices of another, so it is only noted. */
export async function readCdiSpecs(directories: readonly string[]): Promise<CdiSpecs> {
  const found = { specs: [] as CdiSpec[], errors: [] as string[] }
  for (const directory of directories)
    for (const name of (await readdir(directory).catch(() => [])).filter((each) => /\.(json|yaml)$/.test(each)).sort())
      await readSpec(join(directory, name)).then(
        (spec) => found.specs.push(spec),
        (error: unknown) => found.errors.push(messageOf(error)),
      )
  return found
}

async function readSpec(path: string): Promise<CdiSpec> {
  const [document] = await readYamlFile(path, { maxMiB: 4, regularOnly: true })
  const spec = document?.value as CdiSpec | null | undefined
  if (typeof spec?.kind !== 'string' || !Array.isArray(spec.devices) || spec.devices.includes(null))
    throw new Error(`"${path}" is not a CDI spec: it needs a kind and a list of devices`)
  return spec
}
