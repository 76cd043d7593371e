/** The rules of docs/study/labs/controller.md. Each check returns what is wrong, or undefined. */
import { type ApiObject, backup, type Child, type Database, type Objects, type Spec } from './objects.js'

const podNames = (database: string, { replicas }: Spec): string[] => Array.from({ length: replicas }, (_, i) => `${database}-${i}`)
const wants = (database: string, spec: Spec, pod: Child): boolean =>
  pod.version === spec.version && podNames(database, spec).includes(pod.name)
const ownedBy = (uid: string, children: readonly Child[]): Child[] => children.filter(({ owner }) => owner === uid)
const isSame = (one: Spec, other: Spec): boolean => one.replicas === other.replicas && one.version === other.version

/** Describes one thing that the controller still has to do, or returns undefined if all objects match their specs. */
export const workLeft = (objects: Objects): string | undefined => objects.Database.map((one) => workOn(one, objects)).find(Boolean)

function workOn({ name, uid, spec, deleting, finalizers }: Database, objects: Objects): string | undefined {
  const hasVolume = ownedBy(uid, objects.Volume).length > 0
  if (deleting && hasVolume) return `${name} is being deleted, and still has its Volume`
  if (deleting) return finalizers.some((one) => one !== backup) ? `${name} is being deleted, and still has your finalizer` : undefined
  if (!hasVolume) return `${name} has no Volume`
  const pods = ownedBy(uid, objects.Pod)
  const extra = pods.find((pod) => !wants(name, spec, pod))
  if (extra) return `Pod ${extra.name} of version ${extra.version} does not fit the spec ${JSON.stringify(spec)}`
  const missing = podNames(name, spec).find((one) => !pods.some((pod) => pod.name === one))
  return missing && `Pod ${missing} is missing`
}

export function checkObjects(objects: Objects): string | undefined {
  for (const { kind, name, owner } of [...objects.Volume, ...objects.Pod]) {
    const database = objects.Database.find(({ uid }) => uid === owner)
    if (!database) return `No orphans: ${kind} ${name} exists, but its owner ${owner} does not`
    const volumes = ownedBy(owner, objects.Volume).length
    if (volumes === 0) return `No orphans: Pod ${name} exists, but ${database.name} has no Volume`
    if (volumes > 1) return `One Volume: ${database.name} has ${volumes}`
  }
  return undefined
}

export function checkUpdate(before: Database, after: Database): string | undefined {
  if (!isSame(before.spec, after.spec))
    return `No lost updates: the spec of ${before.name} went from ${JSON.stringify(before.spec)} to ${JSON.stringify(after.spec)}`
  if (before.finalizers.includes(backup) === after.finalizers.includes(backup)) return undefined
  return `No lost updates: the controller changed the finalizer "${backup}" of ${before.name}`
}

export function checkDeletion(object: ApiObject, objects: Objects): string | undefined {
  const database = object.kind === 'Volume' && objects.Database.find(({ uid }) => uid === object.owner)
  return database && !database.deleting
    ? `One Volume: ${object.name} was deleted while ${database.name} (${database.uid}) needs it`
    : undefined
}

/**
 * Checks that the controller never goes back to an older spec. No controller can know that a spec is still the latest when its write arrives,
 * so each write of a Pod is attributed to the oldest spec that explains it.
 */
export class SpecHistory {
  /** Maps a Database's uid to its specs, oldest first. The list starts with the last spec that the controller acted on. */
  readonly #databases = new Map<string, { readonly name: string; readonly specs: Spec[] }>()

  record({ name, uid, spec, deleting }: Database): void {
    const specs = this.#databases.get(uid)?.specs ?? []
    this.#databases.set(uid, { name, specs: [...specs, deleting ? { ...spec, replicas: 0 } : spec] })
  }

  check(action: 'created' | 'deleted', pod: Child): string | undefined {
    const { name, specs } = this.#databases.get(pod.owner) ?? {}
    if (!name || !specs) return undefined
    const index = specs.findIndex((spec) => wants(name, spec, pod) === (action === 'created'))
    if (index >= 0) {
      specs.splice(0, index)
      return undefined
    }
    return `No going back: Pod ${pod.name} of version ${pod.version} was ${action}, against ${JSON.stringify(specs[0])} and every later spec`
  }
}
