import './resources.css'
import { useLayoutEffect, useState } from 'preact/hooks'
import type { Kind } from '../../../protocol/resources.js'
import { focusOn, moveBetweenLinks } from '../../lib/focus.js'
import { matcher } from '../../lib/format.js'
import { href, useRoute } from '../../lib/router.js'
import { ObjectPanel } from './details.js'
import { resourcesApi } from './model.js'
import { ObjectTable } from './table.js'

const common: Readonly<Record<string, readonly string[]>> = {
  Workloads: ['pods', 'deployments.apps', 'replicasets.apps', 'statefulsets.apps', 'daemonsets.apps', 'jobs.batch', 'cronjobs.batch'],
  Network: ['services', 'ingresses.networking.k8s.io'],
  'Config and storage': ['configmaps', 'secrets', 'persistentvolumeclaims'],
  Cluster: ['nodes', 'namespaces', 'events', 'customresourcedefinitions.apiextensions.k8s.io'],
}

export function ResourcesView() {
  const { type = 'pods', namespace = '', object } = useRoute().params
  const { data: kinds = [] } = resourcesApi.useCall('kinds', {}, { everyMs: 5_000 })
  const [name = '', objectNamespace = ''] = object?.split('/').reverse() ?? []
  // A link in the panel replaces the panel, which has the focus.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) focusOn(document.querySelector<HTMLElement>('.object'))
  }, [type, object])
  return (
    <div class={object ? 'resources fill with-object' : 'resources fill'}>
      <Kinds kinds={kinds} current={type} namespace={namespace} />
      <ObjectTable key={type} type={type} kind={kinds.find((one) => one.type === type)} namespace={namespace} />
      {object && <ObjectPanel key={`${type}/${object}`} target={{ type, namespace: objectNamespace, name }} />}
    </div>
  )
}

/** The common kinds, then the others by API group, with third-party groups first. */
function sectionsOf(kinds: readonly Kind[]): (readonly [string, Kind[]])[] {
  const listed = Object.values(common).flat()
  const rest = kinds.filter(({ type }) => !listed.includes(type))
  const isBuiltIn = (group: string) => Number(!group.includes('.') || group.endsWith('.k8s.io'))
  const groups = [...new Set(rest.map(({ group }) => group))].sort((a, b) => isBuiltIn(a) - isBuiltIn(b) || a.localeCompare(b))
  return [
    ...Object.entries(common).map(([title, types]) => [title, types.flatMap((type) => kinds.filter((one) => one.type === type))] as const),
    ...groups.map((group) => [group || 'core', rest.filter((one) => one.group === group)] as const),
  ].filter(([, members]) => members.length > 0)
}

function Kinds({ kinds, current, namespace }: { kinds: readonly Kind[]; current: string; namespace: string }) {
  const [filter, setFilter] = useState('')
  const matches = matcher(filter)
  const sections = sectionsOf(kinds.filter(({ type, kind }) => matches(`${type} ${kind}`)))
  const listed = sections.flatMap(([, members]) => members.map(({ type }) => type))
  const tabStop = listed.includes(current) ? current : listed[0]
  const link = (type: string) => href('resources', { type, namespace })
  return (
    <>
      <nav class="card kinds" aria-label="Kinds" onKeyDown={moveBetweenLinks}>
        <header>
          <input
            type="search"
            aria-label="Find a kind"
            placeholder="Find a kind"
            value={filter}
            onInput={({ currentTarget }) => setFilter(currentTarget.value)}
          />
        </header>
        <div class="scroll">
          {filter && sections.length === 0 && <p class="pad muted">No kind matches.</p>}
          {sections.map(([title, members]) => (
            <div key={title}>
              <h3 class="clip muted" title={title}>
                {title}
              </h3>
              {members.map(({ type, kind }) => (
                <a
                  key={type}
                  class="choice"
                  href={link(type)}
                  title={type}
                  tabIndex={type === tabStop ? 0 : -1}
                  aria-current={type === current}
                >
                  <span class="clip">{kind}</span>
                </a>
              ))}
            </div>
          ))}
        </div>
      </nav>
      <select
        class="kind-menu"
        aria-label="Kind"
        value={current}
        onChange={({ currentTarget }) => location.assign(link(currentTarget.value))}
      >
        {sectionsOf(kinds).map(([title, members]) => (
          <optgroup key={title} label={title}>
            {members.map(({ type, kind }) => (
              <option key={type} value={type}>
                {kind}
              </option>
            ))}
          </optgroup>
        ))}
      </select>
    </>
  )
}
