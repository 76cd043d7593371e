/** One object on one server. It runs steps, and replaces the values that the server chose, so that two servers' outcomes compare. */
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { type Answer, until } from '../../support/cluster.js'
import type { Both, Send } from '../servers.js'
import { hasOwnController, type Sample } from './samples.js'
import { objectPathOf, requestOf, type Step, urlOf } from './steps.js'

export interface Outcome {
  readonly status: number
  readonly body: Loose
  readonly warnings: string | undefined
  /** The object as read afterwards, and whether its resourceVersion changed. A dry run has neither. */
  readonly stored?: Loose
  readonly wrote?: boolean
}

const chosenValues: readonly (readonly [RegExp, string])[] = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID'],
  [/(?<=resourceVersion\\*":\\*")\d+/g, 'REVISION'],
  [/\b10\.96\.\d+\.\d+/g, 'CLUSTER_IP'],
  [/\b3[0-2]\d{3}\b/g, '30000'],
  [/(?<=kube-api-access-)\w{5}/g, 'RANDOM'],
  [/0xc[0-9a-f]{9}/g, 'POINTER'],
]
/** The times in samples and edits are before 2020. */
const recentTime = /20[2-9]\d-\d\d-\d\dT[\d:]{8}Z/g

export class Subject {
  readonly #send: Send
  readonly #name: string
  readonly #address: string
  /** The number of the write at which each timestamp first appeared. */
  readonly #times = new Map<string, number>()
  #writes = 0
  #live: Loose

  constructor(send: Send, serial: number) {
    this.#send = send
    this.#name = `case-${serial}`
    this.#address = `10.${200 + (serial >> 16)}.${(serial >> 8) & 255}.${serial & 255}`
  }

  /** A repeated step keeps its number, so that the two servers' timestamps still compare. */
  async run(step: Step, isRepeated = false): Promise<Outcome> {
    const { sample } = step
    if (this.#live && this.#live.apiVersion !== sample.object.apiVersion) this.#live = await this.#read(sample)
    const before = this.#live
    const { method, body: sent, type } = requestOf(step, before)
    const { status, body, text, headers } = await this.#request(method, urlOf(step), sent, type).catch(asResponse)
    // Upstream collects a user's rules from a Go map.
    for (const name of ['resourceRules', 'nonResourceRules'])
      body?.status?.[name]?.sort((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)))
    const response = { status, body: body ?? { message: text }, warnings: headers['warning']?.toString() }
    if (step.query['dryRun']) return this.#normalize(response)
    if (!isRepeated) this.#writes++
    // An object that does not settle is compared as it is.
    if (hasOwnController(sample)) await until('settled', async () => isSettled(await this.#read(sample)), 15_000).catch(() => {})
    this.#live = await this.#read(sample)
    const wrote = this.#live?.metadata.resourceVersion !== before?.metadata.resourceVersion
    return this.#normalize({ ...response, stored: this.#live, wrote })
  }

  /** Frees the object's ports and addresses for later cases. */
  async remove(sample: Sample): Promise<void> {
    if (this.#live) await this.#request('DELETE', objectPathOf(sample))
  }

  async #read(sample: Sample): Promise<Loose> {
    const { status, body } = await this.#request('GET', objectPathOf(sample))
    return status === 200 ? body : undefined
  }

  #request(method: string, url: string, body?: unknown, type = 'json'): Promise<Answer> {
    const named = (text: string): string => text.replaceAll('NAME', this.#name).replaceAll('ADDRESS', this.#address)
    return this.#send(method, named(url), body && named(JSON.stringify(body)), {
      'content-type': `application/${type}`,
      'user-agent': 'oracle',
    })
  }

  #normalize(outcome: Outcome): Outcome {
    const text = JSON.stringify(outcome)
      .replaceAll(this.#name, 'NAME')
      .replaceAll(this.#address, 'ADDRESS')
      .replace(recentTime, (time) => {
        if (!('wrote' in outcome)) return 'TIME'
        if (!this.#times.has(time)) this.#times.set(time, this.#writes)
        return `TIME OF STEP ${this.#times.get(time)}`
      })
    return JSON.parse(chosenValues.reduce((all, [pattern, name]) => all.replace(pattern, name), text))
  }
}

export const noResponse = 'the server closed the connection'

/** Upstream closes the connection when a request makes it panic. */
function asResponse(error: NodeJS.ErrnoException): Answer {
  if (error.code !== 'ECONNRESET') throw error
  return { status: 500, headers: {}, text: noResponse, body: undefined }
}

/** Whether the API server's own controller has nothing left to write. */
function isSettled(object: Loose): boolean {
  if (!object) return true
  const { kind, metadata, spec, status } = object
  const statusOf = (type: string): string | undefined => status.conditions?.find((condition) => condition.type === type)?.status
  if (kind === 'APIService') return statusOf('Available') === (spec.service ? 'False' : 'True')
  if (kind === 'FlowSchema') return statusOf('Dangling') === (spec.priorityLevelConfiguration.name === 'catch-all' ? 'False' : 'True')
  if (metadata.deletionTimestamp) return !metadata.finalizers?.includes('customresourcecleanup.apiextensions.k8s.io')
  return statusOf('Established') === 'True' && JSON.stringify(spec.names) === JSON.stringify(status.acceptedNames)
}

let serial = 0

/** Returns upstream's and Troupe's subject for a name that no other case has. */
export function newSubjects({ upstream, troupe }: Both): [Subject, Subject] {
  serial++
  return [new Subject(upstream, serial), new Subject(troupe, serial)]
}
