/** Draws a workload: a list of requests that is a pure function of the seed. */
import { defined } from '../../../../../base/assert.js'
import { createRandom, type Random } from '../../../../../base/random.js'
import { semanticallyEqual } from '../../../../../kubernetes/api/meta/equality.js'
import { applyStrategicMerge } from '../../../../../kubernetes/api/patch/strategic-merge.js'
import { nodes, pods, type ResourceType } from '../../../../../kubernetes/client/resources.js'
import { valueAt } from '../../../../../kubernetes/why/links/sites.js'
import { type Edits, editsOf, schemaOf } from './edits.js'
import { anyLabels, anyNamespace, type Edit, namesOf } from './names.js'
import { bases, subresourceEdits } from './objects.js'
import type { Action, Request, Target, Timing } from './request.js'
import { kindsOf, type ThemeName, themes } from './themes.js'

/** The kinds of which controllers create objects, under names that a workload cannot know. */
const controlled = new Set(['Pod', 'ReplicaSet', 'Job', 'ControllerRevision', 'EndpointSlice', 'PersistentVolumeClaim'])

/** Draws the action for a target of one kind. Drawing it again for a sibling gives a similar action. */
type Move = () => Action

class Drawing {
  readonly requests: Request[] = []
  readonly #random: Random
  readonly #kinds: readonly ResourceType[]
  readonly #edits: ReadonlyMap<ResourceType, Edits>
  readonly #decks = new Map<readonly unknown[], unknown[]>()
  /** The targets that have been created and not deleted. Requests prefer them, but cannot rely on them. */
  #created: Target[] = []

  constructor(random: Random, kinds: readonly ResourceType[]) {
    this.#random = random
    this.#kinds = kinds
    this.#edits = new Map([...new Set(kinds)].map((kind) => [kind, editsOf(kind, kinds)]))
  }

  /** Adds a create of each kind, and labels the nodes. Those without a namespace come first, because other objects name them. */
  populate(): void {
    const kinds = this.#random.shuffle(this.#kinds).sort((a, b) => Number(a.namespaced) - Number(b.namespaced))
    const timing: Timing = { after: 'responses', delayMs: 0 }
    for (const resource of kinds) {
      const isNamedByPods = /Class$|Slice$|Template$/.test(resource.kind) && kinds.includes(pods)
      if (bases[resource.kind]) for (let count = isNamedByPods ? 2 : 1; count > 0; count--) this.#create(resource, timing)
    }
    for (const name of kinds.includes(nodes) ? namesOf(nodes) : [])
      this.#add({ resource: nodes, name }, { verb: 'patch', body: { metadata: { labels: anyLabels(this.#random) } } }, timing)
  }

  /** Adds one request, or a few similar ones at almost the same time. */
  step(): void {
    const random = this.#random
    const resource = this.#deal(this.#kinds)
    const timing: Timing = { after: random.chance(0.25) ? 'rest' : 'responses', delayMs: random.pick([0, 0, 5, 30, 200]) }
    if (bases[resource.kind] && random.chance(this.#createdOf(resource).length < (resource === pods ? 5 : 2) ? 0.6 : 0.2)) {
      this.#create(resource, timing)
      while (resource === pods && random.chance(0.4)) this.#create(pods, this.#atOnce())
      return
    }
    const move = this.#anyMove(resource)
    const target = this.#anyTarget(resource)
    const action = move()
    const siblings = this.#createdOf(resource).filter(({ namespace, name }) => namespace === target.namespace && name !== target.name)
    this.#add(target, action, timing)
    if (action.verb === 'delete' && typeof target.name === 'string' && bases[resource.kind] && random.chance(0.5))
      this.#add(target, this.#creation(target), { after: 'responses', delayMs: random.pick([0, 0, 30]) })
    else if (action.verb === 'patch' && siblings.length > 0 && random.chance(0.5))
      this.#handOver(target, random.pick(siblings), action, move)
    else while (random.chance(0.25)) this.#add(this.#anyTarget(resource), move(), this.#atOnce())
    if (random.chance(0.8)) this.#followSelector()
    if (action.verb === 'patch') this.#missStart(target)
  }

  /** Picks each of the items once before it picks any again, because a workload is too short to leave that to chance. */
  #deal<T>(items: readonly T[]): T {
    const left = this.#decks.get(items)?.length ? (this.#decks.get(items) as T[]) : this.#random.shuffle(items)
    this.#decks.set(items, left)
    return defined(left.pop(), 'there are items to pick')
  }

  #atOnce(): Timing {
    return { after: 'nothing', delayMs: this.#random.pick([0, 0, 1, 1, 2, 10]) }
  }

  /** One object gives up the value of an action, and another takes it over at almost the same time. */
  #handOver(giver: Target, taker: Target, action: Action, move: Move): void {
    const different = [move(), move(), move()].find((other) => !semanticallyEqual(other, action))
    if (!different) return
    this.#add(giver, different, { after: 'rest', delayMs: 0 })
    this.#add(taker, action, this.#atOnce())
  }

  /** If the last request has set a selector, gives a pod the labels that it selects. */
  #followSelector(): void {
    const selector = valueAt(this.requests.at(-1), ['body', 'spec', 'selector'])
    const labels = valueAt(selector, ['matchLabels']) ?? selector
    if (valueAt(labels, ['app']) === undefined || !this.#kinds.includes(pods)) return
    this.#add(
      this.#anyTarget(pods),
      { verb: 'patch', body: { metadata: { labels } } },
      { after: 'rest', delayMs: this.#random.pick([0, 200]) },
    )
  }

  #add(target: Target, action: Action, timing: Timing): void {
    this.requests.push({ ...target, ...action, ...timing })
    if (action.verb !== 'create' && action.verb !== 'delete') return
    this.#created = this.#created.filter((other) => !isSameTarget(other, target))
    if (action.verb === 'create') this.#created.push(target)
  }

  #createdOf(resource: ResourceType): Target[] {
    return this.#created.filter((target) => target.resource === resource)
  }

  #at(resource: ResourceType, name: Target['name']): Target {
    return { resource, ...(resource.namespaced && { namespace: anyNamespace(this.#random) }), name }
  }

  #anyTarget(resource: ResourceType): Target {
    const random = this.#random
    const created = this.#createdOf(resource)
    if (controlled.has(resource.kind) && (created.length === 0 || random.chance(0.5))) return this.#at(resource, random.below(12))
    return created.length > 0 ? random.pick(created) : this.#at(resource, random.pick(namesOf(resource)))
  }

  #create(resource: ResourceType, timing: Timing): void {
    const targets = this.#random.shuffle(namesOf(resource)).map((name) => this.#at(resource, name))
    const unused = targets.find((target) => !this.#created.some((other) => isSameTarget(other, target)))
    const target = unused ?? this.#random.pick(targets)
    this.#add(target, this.#creation(target), timing)
    this.#missStart(target)
    if (resource === pods && timing.after === 'rest') this.#add(target, this.#anyMove(pods)(), timing)
  }

  /** Makes a CronJob start a Job now. */
  #missStart(target: Target): void {
    if (target.resource.kind === 'CronJob') this.#add(target, this.#subresourceMove(target.resource)(), { after: 'responses', delayMs: 0 })
  }

  #anyEdit(resource: ResourceType, which: 'ofNew' | 'ofExisting'): Edit {
    return this.#deal(this.#deal(this.#edits.get(resource)?.[which] ?? []))
  }

  #creation({ resource, name }: Target): Action {
    const random = this.#random
    let body: unknown = { metadata: { labels: anyLabels(random) }, ...bases[resource.kind]?.(random, String(name)) }
    const typical = this.#edits.get(resource)?.typical ?? []
    const edits = [
      ...typical.filter(([probability, some]) => some.length > 0 && random.chance(probability)).map(([, some]) => this.#deal(some)),
      ...Array.from({ length: random.below(typical.length > 1 ? 3 : 5) }, () => this.#anyEdit(resource, 'ofNew')),
    ]
    for (const edit of edits) body = applyStrategicMerge(body, edit(random), schemaOf(resource))
    return { verb: 'create', body: body as object }
  }

  #subresourceMove({ kind }: ResourceType): Move {
    const [subresource, edit] = this.#deal(subresourceEdits[kind] ?? [])
    return () => ({ verb: 'patch', subresource, body: edit(this.#random) })
  }

  #anyMove(resource: ResourceType): Move {
    const random = this.#random
    const { kind } = resource
    if (kind !== 'Node' && random.chance(0.2))
      return () => ({ verb: 'delete', body: { propagationPolicy: random.pick(['Background', 'Background', 'Foreground', 'Orphan']) } })
    if (kind === 'Pod' && random.chance(0.15)) return () => ({ verb: 'evict' })
    if (subresourceEdits[kind] && random.chance(0.35)) return this.#subresourceMove(resource)
    if (resource.namespaced && random.chance(0.06)) {
      const owners = this.#kinds.filter(({ namespaced }) => namespaced)
      return () => ({ verb: 'own', owner: this.#anyTarget(random.pick(owners)), body: { blockOwnerDeletion: random.chance(0.5) } })
    }
    const edit = this.#anyEdit(resource, 'ofExisting')
    return () => ({ verb: 'patch', body: edit(random) })
  }
}

const isSameTarget = (a: Target, b: Target): boolean => a.resource === b.resource && a.namespace === b.namespace && a.name === b.name

export function drawWorkload(seed: string, names: readonly ThemeName[]): Request[] {
  const random = createRandom(`everything/generated/${seed}`)
  const drawing = new Drawing(random, kindsOf(names))
  drawing.populate()
  const isCostly = names.some((name) => themes[name].isCostly)
  for (let steps = isCostly ? random.between(15, 25) : random.between(25, 40); steps > 0; steps--) drawing.step()
  return drawing.requests
}
