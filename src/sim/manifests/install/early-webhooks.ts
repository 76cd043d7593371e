/** Finds the objects that Helm creates while a webhook of the release must admit them, and has no ready pod yet. */
import type { KubeObject } from '../../../api/meta/object.js'
import type { MutatingWebhook } from '../../../api/types/admissionregistration-v1.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { hasSelector, isServing, selectorOf } from '../checks/groups.js'
import { defines, groupOf, identityOf, isKind, itemsOf } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Action, Release } from '../rehearsal-spec.js'

interface Suspect {
  readonly configuration: KubeObject
  readonly webhook: MutatingWebhook
  readonly object: KubeObject
}

const configurationKinds = ['Mutating', 'Validating'].map((type) => `admissionregistration.k8s.io/${type}WebhookConfiguration`)

export class EarlyWebhooks {
  readonly #run: Rehearsal
  readonly #release: Release
  readonly #configurations = new Map<string, KubeObject>()
  readonly #existing: ReadonlySet<string>
  readonly #suspects: Suspect[] = []

  constructor(run: Rehearsal, release: Release) {
    const { release: first } = run.spec
    this.#run = run
    this.#release = release
    this.#existing = new Set(release === first ? [] : [...first.active, ...first.passive].map(identityOf))
  }

  /** Call it before each action. */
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

  #isDown({ clientConfig: { service: target } }: MutatingWebhook): boolean {
    const service = this.#release.active.find(
      (one) => isKind(one, 'Service') && one.metadata.name === target?.name && one.metadata.namespace === target.namespace,
    )
    return service !== undefined && hasSelector(service) && !this.#run.pods.present().filter(isServing).some(selectorOf(service))
  }

  /** Repeats those writes as dry runs. Every call of a webhook fails in a lean cluster, so the API server shows which it would call. */
  async report(): Promise<void> {
    const run = this.#run
    const { installer, ledger, spec } = run
    if (this.#suspects.length > 0) await run.settle()
    for (const { configuration, webhook, object } of this.#suspects) {
      const definition = [...this.#release.passive, ...spec.release.passive].find((one) => defines(one, object))
      if (definition && !installer.typeOf(object)) {
        await installer.create(definition)
        await run.sleep(1_000)
        await installer.discover()
      }
      if (ledger.has('refused', installer.scoped(object)) || (await installer.serverErrorOf(object))) continue
      await installer.create({ ...configuration, webhooks: [webhook] })
      await run.sleep(1_000)
      const error = await installer.serverErrorOf(object)
      await installer.delete(configuration)
      await run.sleep(1_000)
      if (error)
        ledger.add({
          rule: 'refused',
          object: installer.scoped(object),
          field: [],
          message: `Helm creates ${describeObject(installer.scoped(object))} before the webhook ${webhook.name} has a ready pod: ${error}`,
          remedy: 'Create the object in a post-install hook or in another release, or set failurePolicy: Ignore.',
        })
    }
  }
}
