/** The frame around the views: navigation, the cluster's state, active faults and help. */
import './shell.css'
import { useEffect, useErrorBoundary, useState } from 'preact/hooks'
import { messageOf } from '../../../base/errors.js'
import type { ClusterSummary } from '../protocol/cluster.js'
import { Action, Toast, toast } from './components/action.js'
import { Badge, Dialog, Empty, Facts, Notice } from './components/basics.js'
import { focusList } from './components/filter.js'
import { clusterApi, summary } from './lib/cluster.js'
import { faultList, shortList } from './lib/format.js'
import { useShortcuts } from './lib/keyboard.js'
import { href, useRoute } from './lib/router.js'
import { isRefused, signIn } from './lib/session.js'
import { useStore } from './lib/store.js'
import { theme, toggleTheme } from './lib/theme.js'
import { type View, views } from './view-table.js'

export function Shell() {
  const route = useRoute()
  const view = views.find(({ id }) => id === route.view)
  if (useStore(isRefused))
    return (
      <main>
        <Empty title="This page needs a current token">
          Run <code>troupe dashboard</code> and open the URL that it prints. The token changes each time the dashboard starts.
        </Empty>
      </main>
    )
  return (
    <>
      <button type="button" class="skip primary" onClick={focusList}>
        Skip to the content
      </button>
      <Header view={view} />
      <main>{view ? <Guarded key={view.id} view={view} /> : <Empty title="No such view">Choose a view above.</Empty>}</main>
      <Toast tone="bad" />
    </>
  )
}

function Guarded({ view }: { view: View }) {
  const [error, reset] = useErrorBoundary((thrown) => reportError(thrown))
  useEffect(reset, [useRoute()])
  return error ? <Empty title="This view failed">{messageOf(error)}</Empty> : <view.component />
}

function Header({ view }: { view: View | undefined }) {
  const { data: cluster, error } = clusterApi.useStream('summary', {})
  useEffect(() => summary.set(cluster), [cluster])
  // A refused WebSocket does not give the reason.
  useEffect(() => void (error && signIn()), [error])
  useEffect(() => void (document.title = [view?.title, cluster?.name, 'Troupe'].filter(Boolean).join(' · ')), [view, cluster?.name])
  return (
    <>
      <header class={`top ${error ? 'offline' : ''}`}>
        <h1>
          <img src="icon.svg" alt="" width="22" height="22" /> Troupe
        </h1>
        <nav class="tabs" aria-label="Views">
          {views.map(({ id, title }) => (
            <a key={id} href={href(id)} aria-current={id === view?.id}>
              {title}
            </a>
          ))}
        </nav>
        <Toast tone="ok" />
        <span class="cluster-name muted">{cluster && `${cluster.name} · ${cluster.runtime} runtime`}</span>
        <span role="status">{error ? <Badge tone="bad">Disconnected</Badge> : cluster && <Health cluster={cluster} />}</span>
        <Tools />
      </header>
      {error && <Notice>The cluster or its dashboard has stopped. This is the last known state. Reconnecting…</Notice>}
      {cluster && !error && <ActiveFaults cluster={cluster} />}
    </>
  )
}

function Health({ cluster: { unresponsive, degraded, inForce } }: { cluster: ClusterSummary }) {
  if (unresponsive) return <Badge tone="bad">{unresponsive} not responding</Badge>
  if (degraded.length > 0) return <Badge tone="warn">Degraded: {shortList(degraded)}</Badge>
  return inForce.length > 0 ? <Badge tone="warn">Faults on</Badge> : <Badge tone="ok">Live</Badge>
}

async function healAll(): Promise<void> {
  const left = await clusterApi.call('heal', {})
  if (left.length === 0) toast('Healed all faults')
  else toast(`Still on: ${faultList(left)}. A hang ends when its actor is killed or restarted`, 'bad')
}

function ActiveFaults({ cluster: { faults, plans, inForce } }: { cluster: ClusterSummary }) {
  if (inForce.length + plans.length === 0) return null
  const others = inForce.filter(({ id }) => !faults.some((one) => one.id === id))
  return (
    <section class="faults row warn" aria-label="Active faults">
      <strong>Active faults</strong>
      {faults.map(({ id, fault, actors }) => (
        <Action key={id} title="Heal this fault" run={() => clusterApi.call('heal', { id })}>
          {fault.type} {fault.type === 'partition' ? `${shortList(fault.a)} from ${shortList(fault.b)}` : shortList(actors)}{' '}
          <span aria-hidden="true">✕</span>
        </Action>
      ))}
      {plans.length > 0 && <span>Plan {plans.join(', ')}</span>}
      <span>{faultList(others)}</span>
      <Action class="primary end" run={healAll}>
        Heal all
      </Action>
    </section>
  )
}

function Tools() {
  const [showsHelp, setShowsHelp] = useState(false)
  const themeLabel = `Switch to the ${useStore(theme) === 'dark' ? 'light' : 'dark'} theme`
  useShortcuts({
    ...Object.fromEntries(views.map(({ id }, index) => [index + 1, () => location.assign(href(id))])),
    '/': () => document.querySelector<HTMLElement>('[aria-keyshortcuts="/"]')?.focus(),
    '?': () => setShowsHelp(true),
  })
  const keys = {
    'Switch view': `1 – ${views.length}`,
    'Filter or search': '/',
    'Move in a list': '↑ ↓ Home End',
    'Open a row': 'Enter',
    'Close the details': 'Esc',
    'Leave the terminal': 'Shift+Tab',
  }
  return (
    <div class="row tight">
      <button type="button" class="quiet" aria-label={themeLabel} title={themeLabel} onClick={toggleTheme}>
        <span class="theme-icon" />
      </button>
      <button type="button" class="quiet" aria-label="Keyboard shortcuts" title="Keyboard shortcuts" onClick={() => setShowsHelp(true)}>
        ?
      </button>
      {showsHelp && (
        <Dialog title="Keyboard shortcuts" onClose={() => setShowsHelp(false)}>
          <Facts of={Object.fromEntries(Object.entries(keys).map(([label, key]) => [label, <kbd key={key}>{key}</kbd>]))} />
          <a href="licenses.txt">Licences of bundled libraries</a>
        </Dialog>
      )}
    </div>
  )
}
