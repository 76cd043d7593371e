/** The list of all mutants: planted bugs that prove that the invariant checkers work. See src/cluster/sim/mutants/README.md. */
import { CodedError } from '../../../base/errors.js'
import { apiServerMutants } from './apiserver.js'
import { livenessMutants } from './liveness.js'
import type { MutantDefinition, MutantTable } from './patch.js'
import { raftMutants } from './raft.js'
import { storeMutants } from './store.js'
import { controllerMutants, kubeletMutants, scenarioMutants, schedulerMutants } from './workloads.js'

export interface Mutant extends MutantDefinition {
  readonly name: string
  /** The component that has the bug. */
  readonly layer: string
}

const tables: Readonly<Record<string, MutantTable>> = {
  raft: raftMutants,
  store: storeMutants,
  apiserver: apiServerMutants,
  controllers: controllerMutants,
  scheduler: schedulerMutants,
  kubelet: kubeletMutants,
  liveness: livenessMutants,
  scenario: scenarioMutants,
}

export const mutants: readonly Mutant[] = Object.entries(tables).flatMap(([layer, table]) =>
  Object.entries(table).map(([name, definition]) => ({ name, layer, ...definition })),
)

const byName = new Map(mutants.map((mutant) => [mutant.name, mutant]))

/** Throws code 'InvalidOption' for an unknown name. */
export function mutantOf(name: string): Mutant {
  const found = byName.get(name)
  if (!found)
    throw new CodedError('InvalidOption', `Unknown mutant "${name}"; available mutants: ${[...byName.keys()].join(', ')}`, {
      details: { option: 'mutant' },
    })
  return found
}
