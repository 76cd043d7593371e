/** The configuration of a controller's actor. */
import type { Election } from '../client/leadership.js'
import type { ControllerName } from './catalog.js'
import type { ControllerSettings } from './framework/settings.js'

export interface ControllerConfig extends ControllerSettings {
  readonly controller: ControllerName
  readonly election?: Election
}
