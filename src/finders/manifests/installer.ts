/** A client for objects of any kind. Where the API server refuses a write, it returns a Refusal for the caller to report. */

import { defined } from '../../base/assert.js'
import { type Clock, sleep } from '../../base/clock.js'
import { getOwn } from '../../base/records.js'
import { mergePatchOf } from '../../faults/verdicts/merge-patch.js'
import { apiVersionOf, type KubeObject } from '../../kubernetes/api/meta/object.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import type { Client } from '../../kubernetes/client/client.js'
import { discover } from '../../kubernetes/client/discovery.js'
import type { ResourceType } from '../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../kubernetes/client/status-error.js'
import type { WriteMode } from './input/sync-policy.js'
import { KubectlWrites } from './install/kubectl-writes.js'
import { groupOf, identityOf, isKind, type KindRef } from './objects.js'
import type { HelmWrite } from './recording.js'
import { intendedKind, type Refusal, refusalOf } from './refusal.js'
import type { Release } from './rehearsal-spec.js'

/** Cluster-scoped kinds that Kubernetes no longer serves, so that discovery does not give their scope. */
const removedClusterKinds = ['policy/PodSecurityPolicy', 'extensions/PodSecurityPolicy']

/** A claim is gone only when a controller has seen that no pod uses it. */
const deletionMs = 5_000
const pollMs = 100

export class Installer {
  /** Those of the release that is being written. */
  writeModes: Release['writeModes']
  readonly #client: Client
  readonly #kubectl: KubectlWrites
  readonly #clock: Clock
  #types: readonly ResourceType[] = []
  #builtInGroups: ReadonlySet<string> | undefined
  #builtIn: readonly KindRef[] | undefined

  /** `strictClient` has the server refuse unknown fields, as server-side apply always does. */
  constructor(client: Client, strictClient: Client, clock: Clock) {
    this.#clock = clock
    this.#client = client
    this.#kubectl = new KubectlWrites(strictClient)
  }

  /** Reads which kinds are served. Call it once before any CRD exists, and again after creating one. */
  async discover(): Promise<void> {
    this.#types = (await discover(this.#client)).allVersions
    this.#builtInGroups ??= new Set(this.#types.map(({ group }) => group))
    this.#builtIn ??= this.#types.map((type) => ({ apiVersion: apiVersionOf(type), kind: type.kind }))
  }

  /** Returns the built-in or `defined` kind that the user probably meant, if the object's kind or group looks like a mistake. */
  intendedKindOf(object: KubeObject, defined: readonly KindRef[] = []): KindRef | undefined {
    return intendedKind(object, this.#builtIn ?? [], defined)
  }

  typeOf(object: KubeObject): ResourceType | undefined {
    return this.#types.find((type) => type.kind === object.kind && apiVersionOf(type) === object.apiVersion)
  }

  /** Whether the object is a custom resource. The group of a CRD must have a dot, so a removed group such as `extensions` is not one. */
  isCustom(object: KubeObject): boolean {
    return groupOf(object).includes('.') && !this.#builtInGroups?.has(groupOf(object))
  }

  /** Removes the namespace from an object whose kind is cluster-scoped. This also works for an API version that is not served. */
  scoped(object: KubeObject): KubeObject {
    const { namespace: _, ...metadata } = object.metadata
    const type = this.#types.find(({ group, kind }) => kind === object.kind && group === groupOf(object))
    const isClusterScoped = type ? !type.namespaced : isKind(object, ...removedClusterKinds)
    return isClusterScoped ? { ...object, metadata } : object
  }

  modeOf(object: KubeObject): WriteMode {
    return getOwn(this.writeModes ?? {}, identityOf(object)) ?? {}
  }

  /** Writes with the object's verb. Server-side apply takes over conflicting fields, as it does in Argo CD and Flux. */
  async apply(object: KubeObject, dryRun = false): Promise<Refusal | undefined> {
    const refusal = await this.#applyOnce(object, dryRun)
    const mayRecreate = refusal?.isInvalid && !dryRun && this.modeOf(object).isRecreated
    return mayRecreate && (await this.#deleteAndWait(object)) ? this.#applyOnce(object, false) : refusal
  }

  /** Resolves with whether the object existed, and is gone. */
  async #deleteAndWait(object: KubeObject): Promise<boolean> {
    const exists = async (): Promise<boolean> => Boolean(await this.get(this.scoped(object)).catch(ignoreNotFound))
    if (!(await exists())) return false
    await this.delete(object)
    for (let waitedMs = 0; await exists(); waitedMs += pollMs) {
      if (waitedMs >= deletionMs) return false
      await sleep(this.#clock, pollMs)
    }
    return true
  }

  async #applyOnce(given: KubeObject, dryRun: boolean): Promise<Refusal | undefined> {
    const type = this.typeOf(given)
    const object = this.scoped(given)
    if (!type) return unknownKind(object)
    const { verb = 'apply', isDiffedOnServer } = this.modeOf(given)
    const options = { namespace: String(object.metadata.namespace ?? ''), fieldManager: 'kubectl', force: true }
    const applyOnServer = (dryRun: boolean): Promise<Refusal | undefined> =>
      refusalIn(this.#client.apply(type, object, { ...options, dryRun }))
    if (verb === 'apply') return applyOnServer(dryRun)
    const refusal = isDiffedOnServer ? await applyOnServer(true) : undefined
    return refusal ?? refusalIn(this.#kubectl.write(verb, type, object, dryRun))
  }

  /** Repeats a write that Helm made. Unlike apply(), it does not force conflicts. `previous` is the object as Helm last wrote it. */
  async write({ type: verb, object: given }: HelmWrite, previous: KubeObject | undefined): Promise<Refusal | undefined> {
    const type = this.typeOf(given)
    const object = this.scoped(given)
    if (!type) return unknownKind(object)
    const options = { namespace: String(object.metadata.namespace ?? ''), fieldManager: 'helm' }
    if (verb !== 'patch') return refusalIn(this.#client[verb](type, object, options))
    return refusalIn(this.#client.patch(type, object.metadata.name, 'merge', mergePatchOf(previous ?? {}, object), options))
  }

  /** Resolves with whether the object was created. Unlike apply(), this tolerates unknown fields and repeated list keys. */
  async create(object: KubeObject): Promise<boolean> {
    const type = this.typeOf(object)
    return type !== undefined && (await refusalIn(this.#client.create(type, this.scoped(object)))) === undefined
  }

  /** Creates the object as a dry run, and returns the message of an internal error (500), such as a failed call of a webhook. */
  async serverErrorOf(object: KubeObject): Promise<string | undefined> {
    const type = this.typeOf(object)
    try {
      if (type) await this.#client.create(type, this.scoped(object), { dryRun: true })
      return undefined
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return error.status.code === 500 ? error.message : undefined
    }
  }

  async get(object: KubeObject): Promise<KubeObject> {
    const { name, namespace = '' } = object.metadata
    return (await this.#client.get(defined(this.typeOf(object), 'an applied object has a type'), name, { namespace })) as KubeObject
  }

  async patch(object: KubeObject, patch: object): Promise<void> {
    const type = this.typeOf(object)
    const { name, namespace = '' } = object.metadata
    if (type) await this.#client.patch(type, name, 'merge', patch, { namespace }).catch(ignoreNotFound)
  }

  async delete(object: KubeObject): Promise<void> {
    const type = this.typeOf(object)
    const { name, namespace = '' } = this.scoped(object).metadata
    if (type) await this.#client.delete(type, name, { namespace, propagationPolicy: 'Background' }).catch(ignoreNotFound)
  }
}

/** Resolves with the API server's refusal of the request, or with undefined if the request succeeded. */
const refusalIn = (request: Promise<unknown>): Promise<Refusal | undefined> =>
  request.then(
    () => undefined,
    (error: unknown) => (error instanceof ApiError ? refusalOf(error.status) : Promise.reject(error)),
  )

const unknownKind = ({ kind, apiVersion }: KubeObject): Refusal => ({
  message: `no matches for kind "${kind}" in version "${apiVersion}"`,
  field: ['apiVersion'],
  isInvalid: false,
})
