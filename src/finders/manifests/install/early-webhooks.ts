/**
 * Finds Helm requests that a webhook of the same release intercepts while that webhook has no ready pod. A typical case is a chart with an
 * operator, its webhook and one of its custom resources.
 *
 * The simulated release runs without webhooks. observe() collects the requests that a webhook might have intercepted, and report() tests
 * each of them afterwards. A simulated pod starts within milliseconds, but a real pod does not. So a webhook counts as started only after
 * an action in which Helm waits.
 */

import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { MutatingWebhook, RuleWithOperations } from '../../../kubernetes/api/types/admissionregistration-v1.js'
import { writtenBy } from '../input/plan.js'
import type { Problem } from '../ledger.js'
import { assumedDefinition, defines, groupOf, identityOf, isBatch, isKind, itemsOf, valueAt } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Action } from '../rehearsal-spec.js'
import { hasSelector, isServing, selectorOf } from '../rules/groups.js'
import type { Progress } from './progress.js'

type Operation = 'CREATE' | 'UPDATE' | 'DELETE'

/**
 * Why a webhook's Service may have no ready pod:
 * - 'starting': the release creates the Service, and Helm has not waited for its pods.
 * - 'withoutWait': the pods are ready if Helm runs with --wait, but the user may not pass that flag.
 * - 'afterHook': a hook has run, which may have waited for the webhook or removed it. This is an assumption, and not a finding.
 * - 'deleted': the release has deleted the Service.
 */
type Outage = 'starting' | 'withoutWait' | 'afterHook' | 'deleted'

/** A request that was sent while a webhook for its API group was down. */
interface Suspect {
  readonly configuration: KubeObject
  readonly webhook: MutatingWebhook
  readonly object: KubeObject
  readonly operation: Operation
  readonly outage: Outage
}

/** The time for the API server to notice a change of a CRD or a webhook configuration. */
const propagationMs = 1_000
const configurationKinds = ['Mutating', 'Validating'].map((type) => `admissionregistration.k8s.io/${type}WebhookConfiguration`)
const verbs: Readonly<Record<Operation, string>> = { CREATE: 'creates', UPDATE: 'updates', DELETE: 'deletes' }

const serviceKey = (namespace: unknown, name: unknown): string => `${namespace}/${name}`
const keyOf = ({ metadata }: KubeObject): string => serviceKey(metadata.namespace, metadata.name)

function rulesFor({ rules }: MutatingWebhook, operation: Operation, object: KubeObject): RuleWithOperations[] {
  const has = (list: unknown, item: string): boolean => Array.isArray(list) && (list.includes(item) || list.includes('*'))
  return itemsOf(rules).filter(({ operations, apiGroups }) => has(operations, operation) && has(apiGroups, groupOf(object)))
}

export class EarlyWebhooks {
  readonly #run: Rehearsal
  readonly #progress: Progress
  /** The Services that the release creates or deletes, and that may have no ready pod now, keyed by keyOf(). */
  readonly #outages = new Map<string, Outage>()
  readonly #suspects: Suspect[] = []
  #hasRunHook = false

  constructor(progress: Progress) {
    this.#run = progress.run
    this.#progress = progress
    // A hook can configure a webhook before its Service exists, so each Service that the release will create is down from the start.
    const written = progress.remaining.flatMap((action) => (action.type === 'sync' ? [] : writtenBy(action)))
    for (const service of written.filter((one) => isKind(one, 'Service') && hasSelector(one) && !this.#run.ofHelm.has(identityOf(one))))
      this.#outages.set(keyOf(service), 'starting')
  }

  /** Must be called before each action of the release. */
  observe(action: Action): void {
    if (action.type === 'sync' || action.type === 'wait' || action.type === 'fail') return
    const object = this.#run.installer.scoped(action.object)
    const exists = this.#run.ofHelm.has(identityOf(object))
    const operation = action.type === 'delete' ? 'DELETE' : exists ? 'UPDATE' : 'CREATE'
    if (operation === 'DELETE' && !exists) return
    for (const configuration of this.#outages.size > 0 ? this.#ofRelease(...configurationKinds) : [])
      for (const webhook of itemsOf(configuration['webhooks'] as MutatingWebhook[])) {
        const target = webhook.clientConfig?.service
        const outage = this.#outages.get(serviceKey(target?.namespace, target?.name))
        if (outage && webhook.failurePolicy !== 'Ignore' && rulesFor(webhook, operation, object).length > 0)
          this.#suspects.push({ configuration, webhook, object, operation, outage })
      }
    if (operation === 'CREATE' && this.#outages.size > 0 && this.#run.installer.isCustom(object)) this.#checkConversion(object)
    if (!isKind(object, 'Service') || !hasSelector(object)) return
    // A hook may have removed the webhook configuration in time.
    if (operation === 'DELETE') this.#outages.set(keyOf(object), this.#hasRunHook ? 'afterHook' : 'deleted')
    else if (operation === 'CREATE' && !this.#hasOldPod(object)) this.#outages.set(keyOf(object), 'starting')
    else if (operation === 'CREATE') this.#outages.delete(keyOf(object))
  }

  /**
   * Reports a custom resource whose conversion webhook is down. The API server always calls that webhook to store an object that is not in
   * the storage version, so no dry run is needed to confirm the problem.
   */
  #checkConversion(object: KubeObject): void {
    const spec = [...this.#run.ofHelm.values()].find((one) => defines(one, object))?.['spec']
    const target = valueAt(spec, 'conversion', 'webhook', 'clientConfig', 'service')
    const outage = this.#outages.get(serviceKey(valueAt(target, 'namespace'), valueAt(target, 'name')))
    const stored = itemsOf(valueAt(spec, 'versions') as { name: string; storage?: boolean }[]).find(({ storage }) => storage)?.name
    if (!outage || object.apiVersion === `${groupOf(object)}/${stored}`) return
    const request = `${outage === 'withoutWait' ? 'Without --wait, ' : ''}Helm creates ${describeObject(object)}`
    this.#add(outage, {
      rule: 'refused',
      object,
      field: ['apiVersion'],
      message: `${request} while the webhook that must convert it to ${stored} has no ready pod.`,
      remedy: `Write the object in the version ${stored}, or create it in a hook after a Job that waits for the webhook.`,
    })
  }

  #add(outage: Outage, problem: Problem): void {
    const { ledger } = this.#run
    const sentence = 'An earlier hook waits for the webhook of these objects, or removes it'
    if (outage === 'afterHook') ledger.assumed.assume('waiting-hook', sentence, describeObject(problem.object))
    else ledger.add(problem)
  }

  /** Must be called after each wait action. `isForRelease` is true for the wait of --wait, and false for a wait for a hook. */
  afterWait(isForRelease: boolean): void {
    this.#hasRunHook ||= !isForRelease
    for (const service of this.#ofRelease('Service').filter((one) => this.#outages.has(keyOf(one)))) {
      const key = keyOf(service)
      if (!isForRelease) {
        if (this.#podsOf(service).length > 0) this.#outages.set(key, 'afterHook')
      } else if (this.#isUp(service)) {
        if (this.#progress.release.wait) this.#outages.delete(key)
        else if (this.#outages.get(key) === 'starting') this.#outages.set(key, 'withoutWait')
      }
    }
  }

  #ofRelease(...kinds: readonly string[]): KubeObject[] {
    return [...this.#run.ofHelm.values()].filter((one) => isKind(one, ...kinds))
  }

  #podsOf(service: KubeObject): TrackedPod[] {
    const selected = this.#run.pods.present().filter(selectorOf(service))
    return selected.filter(({ owner }) => !isBatch(owner))
  }

  /** Whether the Service has a ready pod. A pod of a broken workload counts as ready, because that workload already has a finding. */
  #isUp(service: KubeObject): boolean {
    return this.#podsOf(service).some((pod) => isServing(pod) || this.#run.broken.has(pod.workload))
  }

  /** Whether a new Service selects a pod that is already there: one of an earlier revision, of a hook, or of the plain manifests. */
  #hasOldPod(service: KubeObject): boolean {
    return this.#podsOf(service).some((pod) => isServing(pod) || !this.#run.ofHelm.has(identityOf(pod.owner)))
  }

  /** Reports each suspect that its webhook really intercepts. */
  async report(): Promise<void> {
    const { installer } = this.#run
    if (this.#suspects.length === 0) return
    await this.#run.settle()
    for (const { object } of this.#suspects) await this.#installDefinitionOf(object)
    const testable: Suspect[] = []
    for (const suspect of this.#suspects) if (!(await installer.serverErrorOf(suspect.object))) testable.push(suspect)
    const groups = grouped(testable, ({ configuration, webhook, object, operation }) =>
      [identityOf(configuration), webhook.name, operation, groupOf(object)].join(),
    )
    for (const suspects of groups.values()) await this.#try(suspects)
  }

  /** Creates the CRD of a custom resource. The simulated installation skips CRDs, because they do not affect pods. */
  async #installDefinitionOf(object: KubeObject): Promise<void> {
    const { installer, spec } = this.#run
    if (installer.typeOf(object) || !installer.isCustom(object)) return
    const given = [this.#progress.release, spec.upgrade, spec.release].flatMap((one) => one?.passive ?? [])
    await installer.create(given.find((one) => defines(one, object)) ?? assumedDefinition([object]))
    await this.#run.sleep(propagationMs)
    await installer.discover()
  }

  /**
   * Tests whether a webhook intercepts the suspects, which all have the same webhook and operation. It installs only that webhook, with the
   * rules for that operation rewritten to match CREATE, and creates each object as a dry run. Every webhook call fails in the simulated
   * cluster, so an error shows that the rules and selectors match the object.
   */
  async #try(suspects: readonly Suspect[]): Promise<void> {
    const { installer, ledger } = this.#run
    const { configuration, webhook, object, operation } = suspects[0] as Suspect
    const skip = (reason: string): void =>
      void ledger.skipped.add(`whether Helm ${verbs[operation]} objects while the webhook ${webhook.name} is down: ${reason}`)
    if (operation !== 'CREATE' && webhook.matchConditions?.length) return skip('it has matchConditions')
    const rules = rulesFor(webhook, operation, object).map((rule) => ({ ...rule, operations: ['CREATE'] }))
    const trial = { ...configuration, metadata: { name: configuration.metadata.name }, webhooks: [{ ...webhook, rules }] }
    if (!(await installer.create(trial))) return skip('the API server refuses its configuration')
    await this.#run.sleep(propagationMs)
    for (const suspect of suspects) {
      const error = await installer.serverErrorOf(suspect.object)
      if (error) this.#add(suspect.outage, problemOf(suspect, error))
    }
    await installer.delete(trial)
    await this.#run.sleep(propagationMs)
  }
}

function problemOf({ webhook, object, operation, outage }: Suspect, error: string): Problem {
  const request = `Helm ${verbs[operation]} ${describeObject(object)}`
  const problem = { rule: 'refused', object, field: [], cause: webhook.name } as const
  if (outage === 'deleted')
    return {
      ...problem,
      message: `${request} after the Service of the webhook ${webhook.name}: ${error}`,
      remedy: 'Remove the webhook configuration or the object in an earlier hook, or set failurePolicy: Ignore.',
    }
  return {
    ...problem,
    message: `${outage === 'withoutWait' ? 'Without --wait, ' : ''}${request} before the webhook ${webhook.name} has a ready pod: ${error}`,
    remedy: 'Create the object in a post-install hook, after a hook Job that waits for the webhook. Or set failurePolicy: Ignore.',
  }
}
