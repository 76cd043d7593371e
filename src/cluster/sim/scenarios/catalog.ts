/** The built-in scenarios of `troupe sim`. */

import { CodedError } from '../../../base/errors.js'
import { contention } from './contention.js'
import { controllers } from './controllers.js'
import { crashes } from './crashes.js'
import { election } from './election.js'
import { everything } from './everything.js'
import { race } from './race.js'
import type { Scenario } from './scenario.js'
import { store } from './store.js'
import { storm } from './storm.js'
import { tour } from './tour.js'

/** In listing order. The first is the default. */
export const scenarios: readonly Scenario[] = [crashes, storm, store, election, race, tour, controllers, contention, everything]

/** Throws 'InvalidOption' for an unknown name. */
export function scenarioOf(name: string): Scenario {
  const found = scenarios.find((scenario) => scenario.name === name)
  if (!found)
    throw new CodedError(
      'InvalidOption',
      `Unknown scenario "${name}"; available scenarios: ${scenarios.map((scenario) => scenario.name).join(', ')}`,
      {
        details: { option: 'scenario' },
      },
    )
  return found
}
