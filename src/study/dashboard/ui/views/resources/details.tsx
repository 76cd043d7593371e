/** The panel for one object. */
import type { ComponentType } from 'preact'
import { useState } from 'preact/hooks'
import type { ObjectDetails, Ref, Seen } from '../../../protocol/resources.js'
import { toast } from '../../components/action.js'
import { Badge, Card, Loaded, Tabs } from '../../components/basics.js'
import { Confirm } from '../../components/confirm.js'
import { focusList } from '../../components/filter.js'
import { useShortcuts } from '../../lib/keyboard.js'
import { setParams, useRoute } from '../../lib/router.js'
import { ContainerLog, ContainerTerminal } from './container.js'
import { Links } from './links.js'
import { objectKey, resourcesApi, type TabProps } from './model.js'
import { Events, Overview, Owners } from './overview.js'
import { Revisions } from './revisions.js'
import { Scheduling } from './scheduling.js'
import { Why } from './why.js'
import { Draft, Yaml } from './yaml.js'

function tabsOf({ hasRevisions, containers }: ObjectDetails): [string, ComponentType<TabProps>][] {
  return Object.entries({
    Overview,
    Links,
    Owners,
    Events,
    Why,
    YAML: Yaml,
    ...(hasRevisions && { Revisions }),
    ...(containers && { Scheduling, Logs: ContainerLog, Terminal: ContainerTerminal }),
  })
}

function close(): void {
  setParams({ object: undefined, tab: undefined })
  requestAnimationFrame(focusList)
}

/** The tabs that need no request about the object. */
const tabsAfterDeletion = ['Overview', 'YAML', 'Logs']

/** Leaves out the state that ended with the object. */
function asDeleted(object: ObjectDetails): ObjectDetails {
  const summary = { Status: 'Deleted', Restarts: object.summary['Restarts'] ?? '' }
  return { ...object, summary, conditions: [], replicas: undefined, hasPods: false }
}

export function ObjectPanel({ target }: { target: Ref }) {
  const { tab = '' } = useRoute().params
  const [reveal, setReveal] = useState(false)
  const [version, setVersion] = useState(0)
  const read = resourcesApi.useCall('object', { ...target, reveal }, { everyMs: 1_500, version })
  const deleted = ['NotFound', 'UnknownResource'].includes(read.error?.code ?? '') ? read.data : undefined
  const remote: typeof read = deleted ? { data: asDeleted(deleted) } : read
  const refresh = () => setVersion((count) => count + 1)
  useShortcuts({ Escape: close })
  const tools = (
    <>
      {remote.data && <Badge>{remote.data.kind}</Badge>}
      {(reveal || remote.data?.secret || target.type === 'secrets') && (
        <button type="button" onClick={() => setReveal(!reveal)}>
          {reveal ? 'Hide values' : 'Reveal values'}
        </button>
      )}
      {remote.data && <Delete isDeleted={deleted !== undefined} target={target} object={remote.data} refresh={refresh} />}
      <button type="button" class="quiet" aria-label="Close the details" onClick={close}>
        ✕
      </button>
    </>
  )
  return (
    <Card title={target.name} class="object" tools={tools}>
      <Loaded remote={remote}>
        {(object) => {
          const tabs = new Map(tabsOf(object).filter(([name]) => !deleted || tabsAfterDeletion.includes(name)))
          const Tab = tabs.get(tab) ?? Overview
          return (
            <>
              <Tabs names={[...tabs.keys()]} current={tabs.has(tab) ? tab : 'Overview'} />
              <Tab key={object.seen.uid} target={target} object={object} reveal={reveal} refresh={refresh} />
            </>
          )
        }}
      </Loaded>
      {!remote.data && remote.error && <Draft target={target} reveal={reveal} refresh={refresh} />}
    </Card>
  )
}

function Delete({ target, object, refresh, isDeleted }: Omit<TabProps, 'reveal'> & { isDeleted: boolean }) {
  // The panel goes on updating behind the dialog.
  const [seen, setSeen] = useState<Seen>()
  const remove = async (seen: Seen) => {
    await resourcesApi.call('delete', { ...target, seen }).finally(refresh)
    toast(`Deleting ${target.name}`)
    close()
  }
  return (
    <>
      {isDeleted ? (
        <Badge tone="bad">Deleted</Badge>
      ) : (
        <button type="button" class="danger" onClick={() => setSeen(object.seen)}>
          Delete…
        </button>
      )}
      {seen && (
        <Confirm title={`Delete this ${object.kind}?`} verb="Delete" run={() => remove(seen)} onClose={() => setSeen(undefined)}>
          <strong>{objectKey(target)}</strong> and the objects that belong to it will be deleted.
        </Confirm>
      )}
    </>
  )
}
