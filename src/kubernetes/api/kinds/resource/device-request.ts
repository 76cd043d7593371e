/** Defaults for device requests (pkg/apis/resource/v1/defaults.go). */
import type { DeviceSubRequest, DeviceToleration, ExactDeviceRequest, ResourceClaimSpec } from '../../types/resource-v1.js'
import type { ResourceClaimSpec as BetaClaimSpec } from '../../types/resource-v1beta1.js'

/** Defaults the requests of a claim or claim template. */
export function defaultClaimRequests(spec: ResourceClaimSpec | undefined): void {
  for (const { exactly, firstAvailable = [] } of spec?.devices?.requests ?? [])
    defaultRequests([...(exactly ? [exactly] : []), ...firstAvailable])
}

/**
 * Defaults v1beta1 requests, which have no `exactly` level. A request without a class uses firstAvailable, and gets no count of its own.
 */
export function defaultBetaClaimRequests(spec: BetaClaimSpec | undefined): void {
  for (const request of spec?.devices?.requests ?? []) {
    if (request.deviceClassName) defaultCount(request)
    defaultTolerations(request.tolerations)
    defaultRequests(request.firstAvailable ?? [])
  }
}

function defaultRequests(requests: readonly (ExactDeviceRequest | DeviceSubRequest)[]): void {
  for (const request of requests) {
    defaultCount(request)
    defaultTolerations(request.tolerations)
  }
}

function defaultCount(request: Pick<ExactDeviceRequest, 'allocationMode' | 'count'>): void {
  request.allocationMode ||= 'ExactCount'
  if (request.allocationMode === 'ExactCount') request.count ||= 1
}

export function defaultTolerations(tolerations: readonly DeviceToleration[] | undefined): void {
  for (const toleration of tolerations ?? []) (toleration as { operator?: string | undefined }).operator ||= 'Equal'
}
