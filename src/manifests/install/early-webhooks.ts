/**
 * Finds objects that Helm creates too early: a webhook of the same release must admit them, but has no ready pod yet. A typical case is a
 * chart with an operator, its webhook and one of its custom resources.
 *
 * The release runs without webhooks. observe() collects the writes that one might have intercepted, and report() tests each afterwards.
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { MutatingWebhook } from '../../api/types/admissionregistration-v1.js'
import { describeObject } from '../../checks/invariants/cluster-state.js'
import { hasSelector, isServing, selectorOf } from '../checks/groups.js'
import { defines, groupOf, identityOf, isKind, itemsOf } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Action, Release } from '../rehearsal-spec.js'

/** An object that was created while a webhook for its API group was down. */
interface Suspect {
  readonly configuration: KubeObject
  readonly webhook: MutatingWebhook
  readonly object: KubeObject
}

/** The time for the API server to notice a change of a CRD or a webhook configuration. */
const propagationMs = 1_000
const configurationKinds = ['Mutating', 'Validating'].map((type) => `admissionregistration.k8s.io/${type}WebhookConfiguration`)

export class EarlyWebhooks {
  readonly #run: Rehearsal
  readonly #release: Release
  /** The webhook configurations that this release has created so far, by identityOf(). */
  readonly #configurations = new Map<string, KubeObject>()
  /** In an upgrade, the objects of the first release. Writing one of them is not a creation. */
  readonly #existing: ReadonlySet<string>
  readonly #suspects: Suspect[] = []

  constructor(run: Rehearsal, release: Release) {
    const { release: first } = run.spec
    this.#run = run
    this.#release = release
    this.#existing = new Set(release === first ? [] : [...first.active, ...first.passive].map(identityOf))
  }

  /** Must be called before each action of the release. */
  observe(action: Action): void {
    if (action.type === 'delete') this.#configurations.delete(identityOf(action.object))
    if (action.type !== 'apply' && action.type !== 'create') return
    const { object } = action
    if (this.#existing.has(identityOf(object))) return
    if (isKind(object, ...configurationKinds)) return void this.#configurations.set(identityOf(object), object)
    for (const configuration of this.#configurations.values())
      for (const webhook of itemsOf(configuration['webhooks'] as MutatingWebhook[])) {
        const hasGroup = webhook.rules?.some(({ apiGroups }) => apiGroups?.some((group) => group === '*' || group === groupOf(object)))
        if (hasGroup && webhook.failurePolicy !== 'Ignore' && this.#isDown(webhook)) this.#suspects.push({ configuration, webhook, object })
      }
  }

  /** Whether the webhook's Service belongs to the release, and has no ready pod. */
  #isDown({ clientConfig: { service: target } }: MutatingWebhook): boolean {
    const service = this.#release.active.find(
      (one) => isKind(one, 'Service') && one.metadata.name === target?.name && one.metadata.namespace === target.namespace,
    )
    return service !== undefined && hasSelector(service) && !this.#run.pods.present().filter(isServing).some(selectorOf(service))
  }

  /** Reports each suspect that its webhook really intercepts. */
  async report(): Promise<void> {
    const { installer, ledger } = this.#run
    if (this.#suspects.length > 0) await this.#run.settle()
    for (const suspect of this.#suspects) {
      await this.#installDefinitionOf(suspect.object)
      const object = installer.scoped(suspect.object)
      const failsWithoutWebhook = ledger.has('refused', object) || (await installer.serverErrorOf(object))
      if (failsWithoutWebhook) continue
      const error = await this.#errorWithWebhook(suspect)
      if (!error) continue
      ledger.add({
        rule: 'refused',
        object,
        field: [],
        message: `Helm creates ${describeObject(object)} before the webhook ${suspect.webhook.name} has a ready pod: ${error}`,
        remedy: 'Create the object in a post-install hook or in another release, or set failurePolicy: Ignore.',
      })
    }
  }

  /** Creates the CRD of a custom resource. The installation has left it out, because it does not affect pods. */
  async #installDefinitionOf(object: KubeObject): Promise<void> {
    const { installer, spec } = this.#run
    const definition = [...this.#release.passive, ...spec.release.passive].find((one) => defines(one, object))
    if (!definition || installer.typeOf(object)) return
    await installer.create(definition)
    await this.#run.sleep(propagationMs)
    await installer.discover()
  }

  /**
   * Repeats the creation as a dry run, with only this webhook installed. Every call of a webhook fails in the rehearsal's cluster, so an
   * error shows that the webhook's rules and selectors match the object.
   */
  async #errorWithWebhook({ configuration, webhook, object }: Suspect): Promise<string | undefined> {
    const { installer } = this.#run
    await installer.create({ ...configuration, webhooks: [webhook] })
    await this.#run.sleep(propagationMs)
    const error = await installer.serverErrorOf(object)
    await installer.delete(configuration)
    await this.#run.sleep(propagationMs)
    return error
  }
}
