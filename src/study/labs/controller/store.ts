/** The objects in the lab's API server. It keeps every revision, and the first rule that a write broke. */
import { CodedError } from '../../../base/errors.js'
import { canonical } from '../../user-actors/values.js'
import { type ApiObject, type Child, type Database, find, type Objects, type Spec, type Target } from './objects.js'
import { checkDeletion, checkObjects, checkUpdate, SpecHistory } from './rules.js'

export class ObjectStore {
  readonly history: Objects[] = [{ Database: [], Volume: [], Pod: [] }]
  violation: string | undefined
  readonly #specs = new SpecHistory()
  readonly #onWrite: () => void

  constructor(onWrite: () => void) {
    this.#onWrite = onWrite
  }

  get revision(): number {
    return this.history.length - 1
  }

  get objects(): Objects {
    return this.history[this.revision] as Objects
  }

  create({ kind, name, owner, version = 0 }: Child): ApiObject {
    if (find(this.objects, { kind, name })) throw new CodedError('AlreadyExists', `${kind} ${name} already exists`)
    const child = this.#put({ kind, name, ...this.#newIdentity(), owner, ...(kind === 'Pod' && { version }) })
    if (kind === 'Pod') this.violation ??= this.#specs.check('created', child)
    return child
  }

  update(sent: Database): Database {
    const before = this.#existing(sent) as Database
    const after = { ...before, spec: sent.spec, status: sent.status, finalizers: sent.finalizers }
    if (before.deleting && after.finalizers.some((one) => !before.finalizers.includes(one)))
      throw new CodedError('Invalid', `Database ${before.name} is being deleted, and takes no new finalizer`)
    this.violation ??= checkUpdate(before, after)
    return canonical(after) === canonical(before) ? before : this.#putDatabase(after)
  }

  delete(target: Target): void {
    const child = this.#existing(target) as Child
    this.violation ??= child.kind === 'Pod' ? this.#specs.check('deleted', child) : checkDeletion(child, this.objects)
    this.#write(child)
  }

  /** This method and the next two act for the user, so they skip the checks of the controller's requests. */
  createDatabase(name: string, spec: Spec): void {
    this.#putDatabase({ kind: 'Database', name, ...this.#newIdentity(), spec, status: {}, finalizers: [], deleting: false })
  }

  editDatabase(name: string, edit: (database: Database) => Partial<Database>): void {
    const database = this.objects.Database.find((one) => one.name === name)
    if (database) this.#putDatabase({ ...database, ...edit(database) })
  }

  evict(name: string): void {
    const pod = find(this.objects, { kind: 'Pod', name })
    if (pod) this.#write(pod)
  }

  #newIdentity(): Pick<ApiObject, 'uid' | 'resourceVersion'> {
    return { uid: `u${this.revision + 1}`, resourceVersion: this.revision + 1 }
  }

  #existing(target: Target): ApiObject {
    const object = find(this.objects, target)
    if (!object) throw new CodedError('NotFound', `${target.kind} ${target.name} does not exist`)
    for (const field of ['uid', 'resourceVersion'] as const)
      if ((target[field] ?? object[field]) !== object[field])
        throw new CodedError('Conflict', `${target.kind} ${target.name} has the ${field} ${object[field]}, not ${target[field]}`)
    return object
  }

  #putDatabase(database: Database): Database {
    this.#specs.record(database)
    if (!database.deleting || database.finalizers.length > 0) return this.#put(database)
    this.#write(database)
    return { ...database, resourceVersion: this.revision }
  }

  #put<T extends ApiObject>(object: T): T {
    const stored = { ...object, resourceVersion: this.revision + 1 }
    this.#write(stored, stored)
    return stored
  }

  /** Appends a revision in which the object is replaced, or is removed if no replacement is given. */
  #write({ kind, name }: Target, ...replacement: ApiObject[]): void {
    this.history.push({ ...this.objects, [kind]: [...this.objects[kind].filter((one) => one.name !== name), ...replacement] })
    this.violation ??= checkObjects(this.objects)
    this.#onWrite()
  }
}
