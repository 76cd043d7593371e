/** Reads the benchmark's applications, and has the helpers for their manifests that the other files share. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'

// biome-ignore lint/suspicious/noExplicitAny: a changed manifest can have any shape
export type Manifest = Record<string, any>

export interface Application {
  readonly name: string
  readonly objects: readonly Manifest[]
  /**
   * Objects that the application expects in its cluster, such as classes. They are never changed, and the manifest check does not see them.
   */
  readonly surroundings: readonly Manifest[]
}

const objectsIn = (file: string): Manifest[] =>
  parseAllDocuments(readFileSync(file, 'utf8')).flatMap((document) => document.toJS({ maxAliasCount: 0 }) ?? [])

export function applicationsIn(folder: string): Application[] {
  const names = readdirSync(folder).filter((name) => existsSync(join(folder, name, 'manifests.yaml')))
  if (names.length === 0) throw new Error(`${folder} has no APPLICATION/manifests.yaml`)
  return names.sort().map((name) => {
    const surroundings = join(folder, name, 'surroundings.yaml')
    return {
      name,
      objects: objectsIn(join(folder, name, 'manifests.yaml')),
      surroundings: existsSync(surroundings) ? objectsIn(surroundings) : [],
    }
  })
}

export const namespaceOf = (object: Manifest): string => object.metadata?.namespace ?? 'default'
export const refOf = (object: Manifest): string => `${object.kind.toLowerCase()}/${object.metadata.name}`
export const templateOf = (object: Manifest): Manifest | undefined => (object.spec?.jobTemplate ?? object).spec?.template
export const isWorkload = (object: Manifest): boolean => templateOf(object) !== undefined
export const isBatch = (object: Manifest): boolean => object.kind === 'Job' || object.kind === 'CronJob'

export const probesOf = (container: Manifest): Manifest[] =>
  [container.startupProbe, container.readinessProbe, container.livenessProbe].filter(Boolean)

export const containersOf = (objects: readonly Manifest[]): Manifest[] =>
  objects.flatMap((object) => [...(templateOf(object)?.spec.initContainers ?? []), ...(templateOf(object)?.spec.containers ?? [])])

export function selects(service: Manifest, workload: Manifest): boolean {
  if (service.kind !== 'Service' || !service.spec.selector || namespaceOf(service) !== namespaceOf(workload)) return false
  return Object.entries(service.spec.selector).every(([key, value]) => templateOf(workload)?.metadata?.labels?.[key] === value)
}
