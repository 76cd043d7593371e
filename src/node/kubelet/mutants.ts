/**
 * Bugs on purpose in the kubelet, switched on by name so that tests can show that they would be found
 * (docs/internals/mutants.md). A kubelet has them only if its settings list them.
 */

/** The mutants by name, with what each does wrong. */
export const kubeletMutants = {
  'addresses-forgotten': "a restarted kubelet forgets its pods' IP addresses",
} as const

export type KubeletMutant = keyof typeof kubeletMutants

/** Whether this bug is switched on. */
export function mutated(mutants: readonly KubeletMutant[] | undefined, name: KubeletMutant): boolean {
  return mutants?.includes(name) ?? false
}
