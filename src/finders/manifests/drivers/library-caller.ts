/** How checkManifests() reads its input. */
import { readPart } from '../../../cluster/threads/handle/drivers/manifests.js'
import { loadRecorder } from '../helm/drivers/load.js'
import type { Caller } from './manifest-input.js'

export const library: Caller = { read: readPart, nameOf: (option) => `the ${option} option`, loadRecorder }
