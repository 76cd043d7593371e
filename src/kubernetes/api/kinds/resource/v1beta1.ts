/**
 * Converts between resource.k8s.io/v1beta1 and v1, like pkg/apis/resource/v1beta1/conversion.go. In v1beta1, a request's fields are not
 * nested under `exactly`, and a device's fields are nested under `basic`.
 */

import { cloneJson } from '../../../../base/records.js'
import type { Strategy } from '../../kind.js'
import type { ApiObject } from '../../meta/object.js'
import type { Device, DeviceClaim, DeviceRequest, ResourceClaim, ResourceClaimTemplate, ResourceSlice } from '../../types/resource-v1.js'
import type { Device as BetaDevice, DeviceRequest as BetaRequest } from '../../types/resource-v1beta1.js'

/** Converts an object in place. One type fits both versions, because all the fields that differ are optional. */
type Convert<T> = <U extends T>(object: U) => U
interface Conversion<T> {
  readonly toV1: Convert<T>
  readonly fromV1: Convert<T>
}

const v1 = 'resource.k8s.io/v1'
const v1beta1 = 'resource.k8s.io/v1beta1'

/** Conversions by kind. The other kinds are the same in both versions. */
export const v1beta1Conversions = {
  ResourceClaim: claimConversion((claim: Partial<ResourceClaim>) => claim.spec?.devices),
  ResourceClaimTemplate: claimConversion((template: Partial<ResourceClaimTemplate>) => template.spec?.spec?.devices),
  ResourceSlice: { toV1: sliceFromBeta, fromV1: sliceToBeta },
}

/**
 * Adapts a v1 strategy to v1beta1 objects. As upstream does, it prepares and validates them in their v1 form. Status is the
 * same in both versions, so prepareForStatusUpdate needs no conversion.
 */
export function v1beta1Strategy<T extends ApiObject>(strategy: Strategy<T>, { toV1, fromV1 }: Conversion<NoInfer<T>>): Strategy<T> {
  const { authorizeWrite, prepareForCreate, prepareForUpdate, validate, validateUpdate, validateStatusUpdate } = strategy
  /** Returns a v1 copy. It shares the object's metadata, so that prepare functions can modify it. */
  const copyToV1 = (object: T): T => toV1({ ...cloneJson(object), metadata: object.metadata })
  const prepareInV1 = (object: T, prepare: (converted: T) => void): void => {
    const converted = copyToV1(object)
    prepare(converted)
    Object.assign(object, fromV1(converted))
  }
  return {
    ...strategy,
    ...(prepareForCreate && {
      prepareForCreate: (object, context) => prepareInV1(object, (converted) => prepareForCreate(converted, context)),
    }),
    ...(prepareForUpdate && {
      prepareForUpdate: (object, old, context) => prepareInV1(object, (converted) => prepareForUpdate(converted, copyToV1(old), context)),
    }),
    ...(authorizeWrite && { authorizeWrite: (object, old, authorizer) => authorizeWrite(copyToV1(object), old, authorizer) }),
    ...(validate && { validate: (object, context) => validate(copyToV1(object), context) }),
    ...(validateUpdate && {
      validateUpdate: (object, old, warn, context) => validateUpdate(copyToV1(object), copyToV1(old), warn, context),
    }),
    ...(validateStatusUpdate && {
      validateStatusUpdate: (object, old, warn, context) => validateStatusUpdate(copyToV1(object), copyToV1(old), warn, context),
    }),
  }
}

function claimConversion<T extends object>(devicesOf: (object: T) => DeviceClaim | undefined): Conversion<T> {
  const to =
    (apiVersion: string, convert: (request: DeviceRequest) => DeviceRequest): Convert<T> =>
    (object) => {
      const devices = devicesOf(object)
      if (devices?.requests) devices.requests = devices.requests.map(convert)
      return Object.assign(object, { apiVersion })
    }
  return { toV1: to(v1, requestFromBeta), fromV1: to(v1beta1, requestToBeta) }
}

function requestFromBeta({ name, firstAvailable, ...exactly }: BetaRequest): DeviceRequest {
  // '' and 0 count as unset. An empty list does not.
  const given = Object.values(exactly).some((value) => value !== undefined && value !== null && value !== '' && value !== 0)
  return {
    name,
    ...(given ? { exactly: { ...exactly, deviceClassName: exactly.deviceClassName ?? '' } } : {}),
    ...(firstAvailable ? { firstAvailable } : {}),
  }
}

function requestToBeta({ name, exactly, firstAvailable }: DeviceRequest): BetaRequest {
  return { name, ...exactly, ...(firstAvailable ? { firstAvailable } : {}) }
}

function sliceFromBeta<T extends Partial<ResourceSlice>>(object: T): T {
  const { spec } = object
  if (spec?.devices) spec.devices = spec.devices.map(({ name, basic }: BetaDevice): Device => ({ name, ...basic }))
  // These fields are pointers in v1 but not in v1beta1, where a zero value means unset.
  if (spec?.nodeName === '') delete spec.nodeName
  if (spec?.allNodes === false) delete spec.allNodes
  return Object.assign(object, { apiVersion: v1 })
}

function sliceToBeta<T extends Partial<ResourceSlice>>(object: T): T {
  const { spec } = object
  if (spec?.devices) spec.devices = spec.devices.map(({ name, ...basic }): BetaDevice => ({ name, basic }))
  return Object.assign(object, { apiVersion: v1beta1 })
}
