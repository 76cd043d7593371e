/** The lessons, in the recommended order. */
import { CodedError } from '../base/errors.js'
import { aba } from './aba.js'
import { dualReconcile } from './dual-reconcile.js'
import { figure8 } from './figure-8.js'
import { leaseAndPause } from './lease-and-pause.js'
import type { Lesson } from './lesson.js'
import { lostUpdate } from './lost-update.js'
import { mutualCall } from './mutual-call.js'
import { priorityInversion } from './priority-inversion.js'
import { splitBrain } from './split-brain.js'
import { staleCache } from './stale-cache.js'

export const lessons: readonly Lesson[] = [
  lostUpdate,
  aba,
  staleCache,
  dualReconcile,
  mutualCall,
  priorityInversion,
  leaseAndPause,
  splitBrain,
  figure8,
]

/** Throws 'InvalidOption' for an unknown name. */
export function lessonOf(name: string): Lesson {
  const found = lessons.find((lesson) => lesson.name === name)
  if (!found)
    throw new CodedError(
      'InvalidOption',
      `Unknown lesson "${name}"; available lessons: ${lessons.map((lesson) => lesson.name).join(', ')}`,
      {
        details: { option: 'lesson' },
      },
    )
  return found
}
