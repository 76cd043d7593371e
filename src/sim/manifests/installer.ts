/** Writes objects of any kind to the API. */
import { apiVersionOf, type KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import { defined } from '../../base/assert.js'
import type { Client } from '../../client/client.js'
import { discover } from '../../client/discovery.js'
import type { ResourceType } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { FieldPath } from './types.js'

export interface Refusal {
  readonly message: string
  readonly field: FieldPath
  /** The object was invalid, rather than forbidden or of an unknown kind. */
  readonly isInvalid: boolean
}

const groupOf = ({ apiVersion }: KubeObject): string => apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))

export class Installer {
  readonly #client: Client
  #types: readonly ResourceType[] = []
  #builtInGroups: ReadonlySet<string> | undefined

  constructor(client: Client) {
    this.#client = client
  }

  async discover(): Promise<void> {
    this.#types = (await discover(this.#client)).allVersions
    this.#builtInGroups ??= new Set(this.#types.map(({ group }) => group))
  }

  typeOf(object: KubeObject): ResourceType | undefined {
    return this.#types.find((type) => type.kind === object.kind && apiVersionOf(type) === object.apiVersion)
  }

  /** The group of a custom resource must have a dot. */
  isCustom(object: KubeObject): boolean {
    return groupOf(object).includes('.') && !this.#builtInGroups?.has(groupOf(object))
  }

  /** The object without a namespace, if its kind has none. */
  scoped(object: KubeObject): KubeObject {
    const { namespace: _, ...metadata } = object.metadata
    return this.typeOf(object)?.namespaced === false ? { ...object, metadata } : object
  }

  /** Applies on the server side, and takes over conflicting fields as Argo CD and Flux do. */
  async apply(given: KubeObject, dryRun = false): Promise<Refusal | undefined> {
    const [type, object] = [this.typeOf(given), this.scoped(given)]
    if (!type)
      return { message: `no matches for kind "${object.kind}" in version "${object.apiVersion}"`, field: ['apiVersion'], isInvalid: false }
    const options = { namespace: String(object.metadata.namespace ?? ''), fieldManager: 'kubectl', force: true, dryRun }
    return this.#client.apply(type, object, options).then(() => undefined, refusalOf)
  }

  /** Unlike apply(), it tolerates unknown fields and repeated keys. Resolves with whether the object was created. */
  async create(object: KubeObject): Promise<boolean> {
    const type = this.typeOf(object)
    return type !== undefined && (await this.#client.create(type, this.scoped(object)).then(() => undefined, refusalOf)) === undefined
  }

  async get(object: KubeObject): Promise<KubeObject> {
    const { name, namespace = '' } = object.metadata
    return (await this.#client.get(defined(this.typeOf(object), 'an applied object has a type'), name, { namespace })) as KubeObject
  }

  async patch(object: KubeObject, patch: object): Promise<void> {
    const [type, { name, namespace = '' }] = [this.typeOf(object), object.metadata]
    if (type) await this.#client.patch(type, name, 'merge', patch, { namespace }).catch(ignoreNotFound)
  }

  async delete(object: KubeObject): Promise<void> {
    const [type, { name, namespace = '' }] = [this.typeOf(object), object.metadata]
    if (type) await this.#client.delete(type, name, { namespace, propagationPolicy: 'Background' }).catch(ignoreNotFound)
  }
}

const messageMax = 600

function refusalOf(error: unknown): Refusal {
  if (!(error instanceof ApiError)) throw error
  const { message, status } = error
  const parts = [...(status.details?.causes?.[0]?.field ?? '').matchAll(/\[(\d+)\]|\[([^\]]*)\]|([^.[]+)/g)]
  return {
    // The message can quote a whole pod template, and ends with the reason.
    message: message.length > messageMax ? `${message.slice(0, messageMax / 2)} ... ${message.slice(-messageMax / 4)}` : message,
    field: parts.map(([, index, key, name]) => (index === undefined ? (key ?? name ?? '') : Number(index))),
    isInvalid: status.reason === 'Invalid',
  }
}
