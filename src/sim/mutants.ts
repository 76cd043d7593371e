/**
 * All bugs on purpose, of all layers: by name, what each does wrong, and whose it is. A run is given names
 * (run.ts); each actor gets those of its own layers with its settings. Why there are any, and what finds each of them:
 * docs/internals/mutants.md.
 */
import { apiServerMutants } from '../apiserver/mutants.js'
import { CodedError } from '../base/errors.js'
import { controllerMutants } from '../controllers/mutants.js'
import type { SupervisorSpec } from '../kernel/supervision/child-spec.js'
import { kubeletMutants } from '../node/kubelet/mutants.js'
import { raftMutants } from '../raft/mutants.js'
import { schedulerMutants } from '../scheduler/mutants.js'
import { storeMutants } from '../store/mutants.js'
import { scenarioMutants } from './scenarios/mutants.js'
import { withSettings } from './settings.js'

export type MutantLayer = 'raft' | 'store' | 'apiserver' | 'controllers' | 'scheduler' | 'kubelet' | 'scenario'

export interface Mutant {
  readonly name: string
  readonly layer: MutantLayer
  /** What is done wrong, in one sentence. */
  readonly about: string
}

const tables: Readonly<Record<MutantLayer, Readonly<Record<string, string>>>> = {
  raft: raftMutants,
  store: storeMutants,
  apiserver: apiServerMutants,
  controllers: controllerMutants,
  scheduler: schedulerMutants,
  kubelet: kubeletMutants,
  scenario: scenarioMutants,
}

/** Whose bugs an actor of this role can have. What no actor writes yet, the scenario writes itself. */
const layersOf: Readonly<Record<string, readonly MutantLayer[]>> = {
  'store-replica': ['raft', 'store'],
  apiserver: ['apiserver'],
  controller: ['controllers'],
  scheduler: ['scheduler'],
  kubelet: ['kubelet'],
}

/** Every mutant there is, layer by layer. */
export const mutants: readonly Mutant[] = (Object.keys(tables) as MutantLayer[]).flatMap((layer) =>
  Object.entries(tables[layer]).map(([name, about]) => ({ name, layer, about })),
)

const byName = new Map(mutants.map((mutant) => [mutant.name, mutant]))

/** Throws CodedError 'InvalidOption' for a name that no mutant has. */
export function mutantOf(name: string): Mutant {
  const found = byName.get(name)
  if (!found)
    throw new CodedError('InvalidOption', `Unknown mutant "${name}"; available mutants: ${[...byName.keys()].join(', ')}`, {
      details: { option: 'mutant' },
    })
  return found
}

/** The same tree with these bugs, each in the actors of its layer. */
export function withMutants(tree: SupervisorSpec, names: readonly string[]): SupervisorSpec {
  if (names.length === 0) return tree
  return withSettings(tree, ({ role }) => {
    const layers = layersOf[role] ?? []
    const own = names.filter((name) => layers.includes(mutantOf(name).layer))
    return own.length > 0 ? { mutants: own } : undefined
  })
}
