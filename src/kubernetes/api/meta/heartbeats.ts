/** The fields that change in an idle cluster. */
import type { KubeObject } from './object.js'

/** A shallow copy without a Lease's renewal time, a Node's heartbeat times, and the metadata that any write changes. */
export function withoutHeartbeat(object: KubeObject): object {
  const { resourceVersion: _version, managedFields: _managed, ...metadata } = object.metadata
  const { apiVersion, kind, spec, status } = object as KubeObject & { spec?: object; status?: { conditions?: readonly object[] } }
  if (apiVersion === 'coordination.k8s.io/v1' && kind === 'Lease') return { ...object, metadata, spec: { ...spec, renewTime: '' } }
  if (apiVersion !== 'v1' || kind !== 'Node') return { ...object, metadata }
  const conditions = status?.conditions?.map((condition) => ({ ...condition, lastHeartbeatTime: '' }))
  return { ...object, metadata, status: { ...status, conditions } }
}
