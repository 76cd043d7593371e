/** Why a bound PersistentVolumeClaim does not have its new size or attributes. */
import { conditionIs } from '../../api/meta/conditions.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import { workOf } from '../work.js'
import { ifMissing, isActive, isOverdue, lastEvent, type Rule, withDetail } from './inquiry.js'
import { kubeletWork } from './nodes.js'
import { claimUsers, hostPath, provisionerOf, provisionerWork, volumeNamed } from './volumes.js'

export const expansionRule: Rule<PersistentVolumeClaim> = async (inquiry, claim, object) => {
  const { spec, status } = claim
  const wanted = spec?.resources?.requests?.['storage']
  const size = status?.capacity?.['storage']
  if (status?.phase !== 'Bound' || !wanted || !size || Quantity.parse(wanted).cmp(Quantity.parse(size)) <= 0) return []
  const finding = { object, reason: 'Resizing', message: `has ${size} of the requested ${wanted}` }
  const error = status.conditions?.find(({ type }) => type.endsWith('ResizeError'))
  if (error) return [{ ...finding, message: withDetail(finding.message, error.message), stuck: true }]
  if (conditionIs(status.conditions, 'FileSystemResizePending', 'True')) {
    const user = (await claimUsers(inquiry, object)).find((pod) => isActive(pod) && pod.spec?.nodeName)
    const step = user ? `waits for ${user.spec?.nodeName} to grow its file system` : 'grows when a pod mounts it'
    return [{ ...finding, message: `${finding.message}, and ${step}`, awaits: user ? kubeletWork(user) : [] }]
  }
  const volume = await inquiry.get<PersistentVolume>(volumeNamed(spec?.volumeName ?? ''))
  const driver = typeof volume === 'object' ? provisionerOf(volume) : ''
  const awaits = driver === hostPath ? workOf('persistentvolume-expander-controller', 'PersistentVolume') : provisionerWork(driver)
  const event = await lastEvent(inquiry, claim, /Resiz|Expanding/)
  if (!event || event.reason?.endsWith('Successful')) return [{ ...finding, awaits }]
  const stuck = event.type === 'Warning' || isOverdue(inquiry, event.metadata.creationTimestamp)
  return [{ ...finding, message: withDetail(finding.message, event.message), stuck, awaits }]
}

export const attributesRule: Rule<PersistentVolumeClaim> = async (inquiry, { spec, status }, object) => {
  const name = spec?.volumeAttributesClassName
  if (status?.phase !== 'Bound' || !name || name === status.currentVolumeAttributesClassName) return []
  const error = status.conditions?.find(({ type }) => type === 'ModifyVolumeError')
  const message = withDetail(`waits for its CSI driver to apply the VolumeAttributesClass ${name}`, error?.message)
  const blockers = await ifMissing(inquiry, { group: 'storage.k8s.io', kind: 'VolumeAttributesClass', namespace: '', name })
  return [{ object, reason: 'Modifying', message, stuck: error !== undefined, blockers }]
}
