/** A teacher's lab is a module whose default export comes from defineLab(). */
import { CodedError, messageOf } from '../../base/errors.js'
import { defineSystem } from '../user-actors/definition.js'
import { defineLab } from './lab.js'
import type { Lab, LabTest } from './types.js'

/** A lab without its code, which can cross to another thread. */
export interface LabSummary extends Omit<Lab, 'tests'> {
  readonly tests: readonly Pick<LabTest, 'name' | 'points'>[]
}

export const summaryOf = (lab: Lab): LabSummary => ({ ...lab, tests: lab.tests.map(({ name, points }) => ({ name, points })) })

/** Reads the lab's name from the `export const lab` line of a skeleton or solution, without running the code. */
export const declaredLab = (code: string): string | undefined => /^\s*export\s+const\s+lab\s*=\s*['"`]([\w-]+)/m.exec(code)?.[1]

/**
 * Validates and returns the lab that a teacher's module exports. It also builds each test's system, so that a mistake in the lab is not
 * blamed on every student. Throws 'InvalidScenario'.
 */
export function exportedLab(file: string, exports: Readonly<Record<string, unknown>>): Lab {
  const invalid = (why: string, cause?: unknown) => new CodedError('InvalidScenario', `Cannot use ${file} as a lab: ${why}`, { cause })
  const exported = exports['default'] as Lab | undefined
  if (!exported?.tests) throw invalid('its default export must be made by defineLab()')
  const lab = defineLab(exported)
  if (!lab.page || !lab.skeleton) throw invalid('it needs a page and a skeleton')
  if (declaredLab(lab.skeleton) !== lab.name) throw invalid(`its skeleton must have the line: export const lab = '${lab.name}'`)
  const idleActors = Object.fromEntries(lab.exports.map((name) => [name, () => ({})]))
  for (const test of lab.tests)
    try {
      defineSystem(test.system(idleActors))
    } catch (error) {
      throw invalid(`in the test "${test.name}": ${messageOf(error)}`, error)
    }
  return lab
}
