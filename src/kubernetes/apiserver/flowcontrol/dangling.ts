/** Maintains each FlowSchema's Dangling condition, which reports whether its priority level exists (apf_controller.go). */
import type { FlowSchema } from '../../api/types/flowcontrol-v1.js'
import { startReconciler } from '../bootstrap/reconcile-queue.js'
import { writeCondition } from '../resource/internal-writes.js'
import type { RequestScope } from '../resource/request-scope.js'
import { danglingOf } from './bootstrap-objects.js'

const group = 'flowcontrol.apiserver.k8s.io'
const fieldManager = 'api-priority-and-fairness-config-consumer-v1'
const schemas = { group, resource: 'flowschemas' }
const levels = { group, resource: 'prioritylevelconfigurations' }

/** Spawns the controller. Call it after the watch cache has synced. */
export function startFlowSchemaController(scope: RequestScope): void {
  const { lookup, context } = scope
  const queue = startReconciler(context, 'flow-schemas', async (name) => {
    const schema = lookup.get<FlowSchema>(schemas, '', name)
    const ref = { ...schemas, namespace: '', name }
    if (schema) await writeCondition(scope, ref, danglingOf(levelOf(schema), exists(levelOf(schema))), fieldManager)
    return undefined
  })
  const exists = (level: string): boolean => lookup.get(levels, '', level) !== undefined
  const enqueueIfStale = (schema: FlowSchema): void => {
    const current = schema.status?.conditions?.find(({ type }) => type === 'Dangling')
    const { status, message } = danglingOf(levelOf(schema), exists(levelOf(schema)))
    if (current?.status !== status || current.message !== message) queue.add(schema.metadata.name)
  }
  const checkAll = (): void => lookup.list<FlowSchema>(schemas).forEach(enqueueIfStale)
  lookup.subscribe(schemas, ({ type, object }) => {
    if (type !== 'DELETED') enqueueIfStale(object as FlowSchema)
  })
  lookup.subscribe(levels, ({ type }) => {
    if (type !== 'MODIFIED') checkAll()
  })
  checkAll()
}

const levelOf = ({ spec }: FlowSchema): string => spec?.priorityLevelConfiguration.name ?? ''
