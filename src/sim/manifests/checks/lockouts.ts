/**
 * Finds admission webhooks that refuse their own pods once they have none left. The steps run without webhooks, because a pod's replacement
 * races with the removal of its endpoint. If a step took all the pods of a webhook, that loss is then repeated with the webhook in force.
 */
import { matchesLabels } from '../../../api/meta/labels.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { controllerOf } from '../../../api/meta/owner-references.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import type { MutatingWebhook } from '../../../api/types/admissionregistration-v1.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { standInLabel } from '../input/stand-ins.js'
import type { Problem } from '../ledger.js'
import { isBatch, isKind } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'
import { kindOfStep } from '../steps.js'
import { isServing, selectorOf, workloadsOf } from './groups.js'
import { isInstalledBefore, type PodWebhook, podWebhooksOf } from './pod-webhooks.js'

const occasions = {
  install: 'because it is installed before them',
  upgrade: 'because it is installed before them',
  restart: 'during a rollout',
  drain: 'when the nodes are drained',
  'stop-node': 'when one node stops',
  'stop-zone': 'when one zone stops',
}
type Step = keyof typeof occasions

const nameLabel = 'kubernetes.io/metadata.name'

interface Watched extends PodWebhook {
  /** Its Service has had no ready pod, and needs a new one. */
  hasLostAll: boolean
}

export class LockoutWatch implements Watcher {
  readonly #run: Rehearsal
  readonly #untried: Set<Watched>

  constructor(run: Rehearsal) {
    this.#run = run
    const isEarly = (one: PodWebhook): boolean => this.#podsOf(one).every(({ owner }) => isInstalledBefore(one.configuration, owner))
    this.#untried = new Set(podWebhooksOf(run).map((one) => ({ ...one, hasLostAll: isEarly(one) })))
  }

  /** The Services of the webhooks that are still to be tried. */
  services(): string[] {
    return [...this.#untried].map(({ service }) => describeObject(service))
  }

  onPod(changed: TrackedPod): void {
    // A stopped node keeps a DaemonSet's pod.
    const isLost = ['terminating', 'gone'].includes(changed.state) || (changed.state === 'down' && changed.owner.kind !== 'DaemonSet')
    if (!isLost || this.#run.placement.isRestoring) return
    for (const one of this.#untried) one.hasLostAll ||= selectorOf(one.service)(changed) && !this.#podsOf(one).some(isServing)
  }

  /** Runs a step, and tries the webhooks that lost all their pods in it. */
  async during(step: Step, work: () => Promise<void>): Promise<void> {
    this.#run.watchers.add(this)
    await work()
    this.#run.watchers.delete(this)
    await this.check(step)
  }

  async check(step: Step): Promise<void> {
    for (const watched of this.#untried) if (watched.hasLostAll) await this.#try(watched, step)
  }

  /** Tries the webhooks that always kept a pod. */
  async finish(): Promise<void> {
    const step = this.#run.spec.steps.map(kindOfStep).findLast((kind): kind is Step => kind !== 'upgrade' && kind in occasions)
    if (step) for (const watched of this.#untried) await this.#try(watched, step)
  }

  #podsOf({ service }: PodWebhook): TrackedPod[] {
    const selected = this.#run.pods.present().filter(selectorOf(service))
    return selected.filter(({ owner, state }) => !isBatch(owner) && state !== 'finished')
  }

  async #try(watched: Watched, step: Step): Promise<void> {
    const { installer, ledger, broken, cluster } = this.#run
    const { configuration, webhook, service } = watched
    this.#untried.delete(watched)
    const pods = this.#podsOf(watched)
    const skip = (reason: string): void => void ledger.skipped.add(`whether the webhook ${webhook.name} locks out its pods: ${reason}`)
    if (pods.length === 0 || pods.some(({ owner, workload }) => owner.kind === 'Pod' || broken.has(workload)))
      return skip('no healthy workload of the input runs them')
    const applied = { ...configuration, metadata: { name: configuration.metadata.name }, webhooks: [webhook] }
    if (await installer.apply(applied, true)) return skip('the API server refuses its configuration')
    const namespace = cluster.get<KubeObject>('Namespace', undefined, service.metadata.namespace ?? '')
    // Most webhooks exempt their pods with a selector, and need no trial.
    if (!matchesLabels(queryOf(webhook.namespaceSelector ?? {}), namespace?.metadata.labels)) return
    if (!pods.every(({ pod }) => matchesLabels(queryOf(webhook.objectSelector ?? {}), pod.metadata.labels))) return
    ledger.beginPhase(step, `webhook ${webhook.name}`)
    await this.#loseAll(watched, applied, pods, step)
  }

  /** A lean cluster has no EndpointSlices, so every call of the webhook fails. That is right until one of its pods is ready again. */
  async #loseAll(watched: Watched, applied: KubeObject, pods: readonly TrackedPod[], step: Step): Promise<void> {
    const run = this.#run
    const { installer, ledger } = run
    const controllers = new Set(pods.flatMap(({ pod }) => run.cluster.byUid(controllerOf(pod)?.uid ?? '') ?? []))
    const isUp = (): boolean => this.#podsOf(watched).some(isServing)
    await installer.apply(applied)
    await run.settle()
    ledger.act(`${describeObject(watched.service)} loses all its pods`)
    await run.deletePods(pods)
    const hasRecovered = await run.rest.wait(isUp)
    const { owner } = pods[0] as TrackedPod
    if (!hasRecovered) ledger.observe('Its new pods are still refused, and nothing else changes', owner)
    const evidence = { why: await ledger.why(owner), toMs: ledger.now(), workloads: workloadsOf(pods) }
    await installer.delete(applied)
    await run.sleep(1_000)
    // Any change ends a controller's back-off.
    for (const one of controllers) await installer.patch(one, { metadata: { annotations: { 'troupe.dev/retried-at': `${ledger.now()}` } } })
    await run.settle()
    if (hasRecovered) return
    if (isUp()) ledger.add({ ...this.#lockout(watched, step), ...evidence })
    else ledger.doubts.add(`${describeObject(owner)} did not get its pods back, with or without the webhook ${watched.webhook.name}`)
  }

  #lockout({ configuration, index, webhook, service, hasLostAll }: Watched, step: Step): Problem {
    const { hidden } = this.#run.ledger
    const { namespace = '' } = service.metadata
    const isUnknown = hidden.hides('unknown-namespace-labels', webhook.name, selectsByLabel(webhook) && !this.#hasNamespace(namespace))
    const isSpared = hidden.hides('surviving-webhook', webhook.name, !hasLostAll)
    return {
      rule: 'webhook-lockout',
      object: configuration,
      isNote: isUnknown || isSpared,
      field: ['webhooks', index, 'namespaceSelector'],
      message: [
        `The webhook ${webhook.name} locks out its own pods ${isSpared ? 'if they are all lost at once' : occasions[step]}.`,
        `It must admit them, and ${describeObject(service)} has no pod left to respond.`,
        ...(isUnknown ? [`A label on the namespace ${namespace}, which is not in the input, could prevent that.`] : []),
      ].join(' '),
      remedy: `Exempt its pods with an objectSelector or a namespaceSelector on ${nameLabel}, or set failurePolicy: Ignore.`,
    }
  }

  #hasNamespace(name: string): boolean {
    const { release, upgrade } = this.#run.spec
    return [...release.active, ...(upgrade?.active ?? [])].some(
      (one) => isKind(one, 'Namespace') && one.metadata.name === name && !one.metadata.labels?.[standInLabel],
    )
  }
}

const selectsByLabel = ({ namespaceSelector }: MutatingWebhook): boolean =>
  namespaceSelector?.matchExpressions?.some(({ key }) => key !== nameLabel) ?? false
