/** Symptoms name what is wrong without its values, so that runs can be compared by them. */
import type { Difference } from './types.js'

export const symptomsOf = (differences: readonly Difference[]): string[] =>
  differences.flatMap(({ object, type, fields }) =>
    type === 'changed' ? fields.map(({ path }) => `${object}: ${path}`) : `${object}: ${type}`,
  )

/** The other types record damage that no later write undoes. */
export const isRepairable = ({ type }: Difference): boolean => ['missing', 'extra', 'changed', 'inconsistent'].includes(type)
