/**
 * Lazily loads the evaluator for CEL device selectors. CEL is as large as the rest of the scheduler, and most clusters have no devices. The
 * simulator loads it before its clock starts.
 */
import type { DeviceSelectors } from '../../api/devices/selectors.js'

let loaded: DeviceSelectors | undefined

export async function loadDeviceSelectors(): Promise<void> {
  loaded ??= (await import('../../api/devices/selectors.js')).createDeviceSelectors()
}

/** Undefined until it is loaded. */
export const loadedDeviceSelectors = (): DeviceSelectors | undefined => loaded
