/**
 * The rule webhook-lockout. A webhook that must admit its own pods cannot recover once it has none: the API server fails to call it, and so
 * refuses the replacements.
 *
 * The steps of the check run without webhooks, because a pod's replacement races with the removal of its endpoint. During a step, this
 * watch only records which webhooks lose all their pods. Afterwards it gives each of those webhooks a trial: it installs the webhook,
 * deletes the webhook's pods, and checks whether they come back.
 */

import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { matchesLabels } from '../../../kubernetes/api/meta/labels.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../kubernetes/api/meta/owner-references.js'
import { queryOf } from '../../../kubernetes/api/scheduling/pod-info.js'
import type { Problem } from '../ledger.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'
import { kindOfStep } from '../steps.js'
import { isServing, selectorOf, workloadsOf } from './groups.js'
import { lockout, mutualLockout, occasions, type Step, type Watched } from './lockout-problems.js'
import { isInstalledBefore, namesOf, type PodWebhook, podsOf, podWebhooksOf } from './pod-webhooks.js'

/** A webhook whose pods did not come back while it was installed. */
interface Locked {
  readonly watched: Watched
  readonly evidence: Pick<Problem, 'why' | 'toMs' | 'workloads'>
}

export class LockoutWatch implements Watcher {
  readonly #run: Rehearsal
  readonly #untried: Set<Watched>
  /** The webhooks that do not refuse their own pods. */
  readonly #selfExempting: Watched[] = []

  constructor(run: Rehearsal) {
    this.#run = run
    // A webhook that is installed before its workload has no pods from the start.
    const isEarly = (one: PodWebhook): boolean => podsOf(this.#run, one).every(({ owner }) => isInstalledBefore(one.configuration, owner))
    this.#untried = new Set(podWebhooksOf(run).map((one) => ({ ...one, hasLostAll: isEarly(one) })))
  }

  /** The Services of the webhooks that are still to be tried. */
  services(): string[] {
    return [...this.#untried].map(({ service }) => describeObject(service))
  }

  onPod(changed: TrackedPod): void {
    // A DaemonSet's pod restarts with its stopped node, so it needs no replacement that the webhook would have to admit.
    const isLost = ['terminating', 'gone'].includes(changed.state) || (changed.state === 'down' && changed.owner.kind !== 'DaemonSet')
    if (!isLost || this.#run.placement.isRestoring) return
    for (const watched of this.#untried) {
      const isOwnPod = selectorOf(watched.service)(changed)
      if (isOwnPod && !this.#isUp(watched)) watched.hasLostAll = true
    }
  }

  /** Runs a step, and tries the webhooks that lost all their pods in it. */
  async during(step: Step, work: () => Promise<void>): Promise<void> {
    this.#run.watchers.add(this)
    await work()
    this.#run.watchers.delete(this)
    await this.check(step)
  }

  /** Tries the webhooks that have lost all their pods so far. */
  async check(step: Step): Promise<void> {
    for (const watched of this.#untried) if (watched.hasLostAll) await this.#try(watched, step)
  }

  /** Tries each webhook that never lost all its pods, and then tries together the webhooks that may refuse each other's pods. */
  async finish(): Promise<void> {
    // These trials are reported under the run's last step that can cause a lockout. If there is no such step, they are skipped.
    const step = this.#run.spec.steps.map(kindOfStep).findLast((kind): kind is Step => kind !== 'upgrade' && kind in occasions)
    if (!step) return
    for (const watched of this.#untried) await this.#try(watched, step)
    await this.#tryTogether(step)
  }

  #isUp(webhook: PodWebhook): boolean {
    return podsOf(this.#run, webhook).some(isServing)
  }

  /** Reports a webhook if it locks out its own pods. */
  async #try(watched: Watched, step: Step): Promise<void> {
    const { installer, ledger, broken } = this.#run
    const { webhook } = watched
    this.#untried.delete(watched)
    const pods = podsOf(this.#run, watched)
    const skip = (reason: string): void => void ledger.skipped.add(`whether the webhook ${webhook.name} locks out its pods: ${reason}`)
    if (pods.length === 0 || pods.some(({ owner, workload }) => owner.kind === 'Pod' || broken.has(workload)))
      return skip('no healthy workload of the input runs them')
    const dryRunRefusal = await installer.apply(configurationOf([watched]), true)
    if (dryRunRefusal) return skip('the API server refuses its configuration')
    // Most webhooks exempt their pods with a selector, and need no trial.
    const [locked] = this.#selects(watched, watched) ? await this.#loseAll([watched], step) : []
    if (locked) ledger.add({ ...lockout(this.#run, watched, step), ...locked.evidence })
    else this.#selfExempting.push(watched)
  }

  /** Whether the selectors of a webhook match all the pods of `other`. */
  #selects({ webhook }: PodWebhook, other: PodWebhook): boolean {
    const namespace = this.#run.cluster.get<KubeObject>('Namespace', undefined, other.service.metadata.namespace ?? '')
    return (
      matchesLabels(queryOf(webhook.namespaceSelector ?? {}), namespace?.metadata.labels) &&
      podsOf(this.#run, other).every(({ pod }) => matchesLabels(queryOf(webhook.objectSelector ?? {}), pod.metadata.labels))
    )
  }

  /** Reports webhooks that exempt their own pods but refuse each other's. It leaves out one at a time, to find a minimal set. */
  async #tryTogether(step: Step): Promise<void> {
    const serving = this.#selfExempting.filter((one) => this.#isUp(one))
    let locked = await this.#lockedAmong(serving, step)
    for (const spared of webhooksOf(locked)) {
      const others = webhooksOf(locked).filter((one) => one !== spared)
      const fewer = await this.#lockedAmong(others, step)
      if (fewer.length > 0) locked = fewer
    }
    for (const { watched, evidence } of locked)
      this.#run.ledger.add({ ...mutualLockout(this.#run, watched, webhooksOf(locked)), ...evidence })
  }

  /** Returns the webhooks that keep each other down when they all lose their pods at once. */
  async #lockedAmong(all: readonly Watched[], step: Step): Promise<Locked[]> {
    const suspects = inCycles(
      all,
      (one, other) => describeObject(one.service) !== describeObject(other.service) && this.#selects(one, other),
    )
    const locked = suspects.length > 0 ? await this.#loseAll(suspects, step) : []
    // A webhook that got a pod back would really have admitted the other webhooks' pods, so try the remaining webhooks without it.
    return locked.length === suspects.length ? locked : this.#lockedAmong(webhooksOf(locked), step)
  }

  /**
   * Installs these webhooks and deletes their pods. Returns the webhooks whose pods come back only after the webhooks are removed again.
   * The simulated cluster has no EndpointSlices, so every call to a webhook fails, as it does in a real cluster while the webhook has no
   * ready pod.
   */
  async #loseAll(all: readonly Watched[], step: Step): Promise<Locked[]> {
    const run = this.#run
    const { installer, ledger } = run
    const lost = all.map((watched) => ({ watched, pods: podsOf(run, watched) }))
    const allPods = [...new Set(lost.flatMap(({ pods }) => pods))]
    const controllers = new Set(allPods.flatMap(({ pod }) => run.cluster.byUid(controllerOf(pod)?.uid ?? '') ?? []))
    const configurations = [...grouped(all, ({ configuration }) => describeObject(configuration)).values()].map(configurationOf)

    ledger.beginPhase(step, `webhook ${namesOf(all)}`)
    for (const one of configurations) await installer.apply(one)
    await run.settle()
    for (const { service } of all) ledger.act(`${describeObject(service)} loses all its pods`)
    await run.deletePods(allPods)
    await run.rest.wait(() => all.every((one) => this.#isUp(one)))

    const down: Locked[] = []
    for (const { watched, pods } of lost.filter(({ watched }) => !this.#isUp(watched))) {
      const { owner } = pods[0] as TrackedPod
      ledger.observe('Its new pods are still refused, and nothing else changes', owner)
      down.push({ watched, evidence: { why: await ledger.why(owner), toMs: ledger.now(), workloads: workloadsOf(pods) } })
    }

    await this.#recover(configurations, controllers)
    for (const { service, webhook } of all.filter((one) => !this.#isUp(one)))
      ledger.doubts.add(`${describeObject(service)} did not get its pods back, with or without the webhook ${webhook.name}`)
    return down.filter(({ watched }) => this.#isUp(watched))
  }

  /** Removes the webhook configurations, and has the pods' controllers retry at once. */
  async #recover(configurations: readonly KubeObject[], controllers: Iterable<KubeObject>): Promise<void> {
    const { installer, ledger } = this.#run
    for (const one of configurations) await installer.delete(one)
    await this.#run.sleep(1_000)
    // Add an annotation, because any change to a workload ends its controller's back-off.
    for (const one of controllers) await installer.patch(one, { metadata: { annotations: { 'troupe.dev/retried-at': `${ledger.now()}` } } })
    await this.#run.settle()
  }
}

const webhooksOf = (locked: readonly Locked[]): Watched[] => locked.map(({ watched }) => watched)

/** The configuration that these webhooks share, without its other webhooks. */
function configurationOf(all: readonly PodWebhook[]): KubeObject {
  const { configuration } = all[0] as PodWebhook
  return { ...configuration, metadata: { name: configuration.metadata.name }, webhooks: all.map(({ webhook }) => webhook) }
}

/** Returns the items of a directed graph that may be on a cycle, by repeatedly removing those without an incoming or outgoing edge. */
function inCycles<T>(items: readonly T[], hasEdge: (from: T, to: T) => boolean): readonly T[] {
  const kept = items.filter((one) => items.some((other) => hasEdge(one, other)) && items.some((other) => hasEdge(other, one)))
  return kept.length === items.length ? kept : inCycles(kept, hasEdge)
}
