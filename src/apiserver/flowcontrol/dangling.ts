/** Says of each FlowSchema whether its priority level is there, as upstream's configuration controller does (apf_controller.go). */
import type { FlowSchema } from '../../api/types/flowcontrol-v1.js'
import { attend } from '../bootstrap/reconcile-queue.js'
import { writeCondition } from '../resource/own-writes.js'
import type { World } from '../resource/world.js'
import { danglingOf } from './bootstrap-objects.js'

const group = 'flowcontrol.apiserver.k8s.io'
const schemas = { group, resource: 'flowschemas' }
const levels = { group, resource: 'prioritylevelconfigurations' }

/** Begins, by Context.spawn. Called when the watch cache is filled. */
export function attendFlowSchemas(world: World): void {
  const { lookup, context } = world
  const due = attend(context, 'flow-schemas', async (name) => {
    const schema = lookup.get(schemas, '', name) as FlowSchema | undefined
    const place = { ...schemas, namespace: '', name }
    if (schema) await writeCondition(world, place, danglingOf(levelOf(schema), isThere(levelOf(schema))))
    return undefined
  })
  const isThere = (level: string): boolean => lookup.get(levels, '', level) !== undefined
  const look = (schema: FlowSchema): void => {
    const told = schema.status?.conditions?.find(({ type }) => type === 'Dangling')
    const { status, message } = danglingOf(levelOf(schema), isThere(levelOf(schema)))
    if (told?.status !== status || told.message !== message) due.add(schema.metadata.name)
  }
  const lookAtAll = (): void => (lookup.list(schemas) as readonly FlowSchema[]).forEach(look)
  lookup.subscribe(schemas, ({ type, object }) => {
    if (type !== 'DELETED') look(object as FlowSchema)
  })
  lookup.subscribe(levels, ({ type }) => {
    if (type !== 'MODIFIED') lookAtAll()
  })
  lookAtAll()
}

const levelOf = ({ spec }: FlowSchema): string => spec?.priorityLevelConfiguration.name ?? ''
