/**
 * The frame around the pages. The address is #/ for the lessons and labs, #/lesson?name=NAME for one of them,
 * #/api for the labs' reference, #/manual for the manual, and #/TAB for the other tabs.
 */
import { useEffect, useErrorBoundary, useMemo, useState } from 'preact/hooks'
import { messageOf } from '../../../base/errors.js'
import { Empty } from '../../dashboard/ui/components/basics.js'
import { href, setParams, useRoute } from '../../dashboard/ui/lib/router.js'
import { useStore } from '../../dashboard/ui/lib/store.js'
import { theme, toggleTheme } from '../../dashboard/ui/lib/theme.js'
import { type Manual, manualFile, pagesOf, type Site, siteFile } from '../protocol.js'
import { CheckPage } from './check.js'
import { LessonPage } from './lesson.js'
import { LessonList } from './lesson-list.js'
import { ManualPage } from './manual.js'
import { Markdown } from './markdown.js'
import { fetchFile, loadWorkerScript } from './sandbox.js'

const tabs = new Map([
  ['raft', 'Raft'],
  ['supervision', 'Supervision'],
  ['cluster', 'Kubernetes cluster'],
  ['check', 'Check manifests'],
])

export function Shell() {
  const { view } = useRoute()
  const loaded = useLoaded<Site>(async () => (await fetchFile(siteFile)).json())
  const themeLabel = `Switch to the ${useStore(theme) === 'dark' ? 'light' : 'dark'} theme`
  return (
    <>
      <header class="top">
        <h1>
          <img src="icon.svg" alt="" width="22" height="22" /> Troupe study
        </h1>
        <nav class="tabs" aria-label="Pages">
          <a href={href('')} aria-current={!tabs.has(view) && view !== 'manual'}>
            Lessons and labs
          </a>
          {[...tabs].map(([name, title]) => (
            <a key={name} href={href(name)} aria-current={view === name}>
              {title}
            </a>
          ))}
          {loaded.data && <ManualLink url={loaded.data.manualUrl} isCurrent={view === 'manual'} />}
        </nav>
        <button type="button" class="quiet" aria-label={themeLabel} title={themeLabel} onClick={toggleTheme}>
          <span class="theme-icon" />
        </button>
      </header>
      <main>
        <Page key={view} view={view} loaded={loaded} />
      </main>
    </>
  )
}

/** Another site opens in a new tab, so that this one keeps its YAML and its cluster. */
function ManualLink({ url, isCurrent }: { url: string | undefined; isCurrent: boolean }) {
  return (
    <a href={url ?? href('manual')} target={url && '_blank'} rel="noreferrer" aria-current={isCurrent}>
      Manual
    </a>
  )
}

function Page({ view, loaded }: { view: string; loaded: Loaded<Site> }) {
  const [error, reset] = useErrorBoundary((thrown) => reportError(thrown))
  useEffect(reset, [useRoute()])
  if (error) return <Empty title="This page failed">{messageOf(error)}</Empty>
  if (view === 'check') return <CheckPage />
  if (view === 'manual') return <OwnManual />
  return view === 'cluster' || view === 'raft' || view === 'supervision' ? <Simulation view={view} /> : <Lessons loaded={loaded} />
}

function OwnManual() {
  const { data: manual, error } = useLoaded<Manual>(async () => (await fetchFile(manualFile)).json())
  if (error) return <Empty title="Cannot load the manual">{error.message}</Empty>
  return manual ? <ManualPage manual={manual} /> : <div class="empty loading">Loading…</div>
}

function Lessons({ loaded: { data: site, error } }: { loaded: Loaded<Site> }) {
  const route = useRoute()
  const pages = site ? pagesOf(site) : []
  const lesson = pages.find(({ name }) => route.view === 'lesson' && name === route.params['name'])
  useEffect(() => void loadWorkerScript(), [])
  const title = route.view === 'api' ? 'What your code can call' : lesson?.title
  useEffect(() => void (document.title = [title, 'Troupe study'].filter(Boolean).join(' · ')), [title])
  if (error) return <Empty title="Cannot load the lessons">{error.message}</Empty>
  if (!site) return <div class="empty loading">Loading…</div>
  if (route.view === 'api')
    return (
      <article class="card reference">
        <Markdown text={site.api} />
      </article>
    )
  if (route.view !== 'lesson') return <LessonList site={site} />
  if (!lesson) return <Empty title="No such lesson">This site has no lesson named "{route.params['name']}".</Empty>
  // Each change of the address by the user opens the lesson again.
  return <LessonPage key={route} lesson={lesson} next={pages[pages.indexOf(lesson) + 1]} params={route.params} />
}

interface Loaded<T> {
  readonly data?: T
  readonly error?: Error
}

function useLoaded<T>(load: () => Promise<T>): Loaded<T> {
  const [result, setResult] = useState<Loaded<T>>({})
  useEffect(() => {
    load().then(
      (data) => setResult({ data }),
      (error) => setResult({ error }),
    )
  }, [])
  return result
}

function Simulation({ view }: { view: keyof typeof import('./simulations.js') }) {
  const route = useRoute()
  const { data, error } = useLoaded(() => import('./simulations.js'))
  useEffect(() => void (document.title = `${tabs.get(view)} · Troupe study`), [])
  const params = useMemo(() => new URLSearchParams(route.params as Record<string, string>), [route])
  const replaceParams = (next: URLSearchParams): void => {
    const current = new URLSearchParams(location.hash.replace(/^[^?]*/, ''))
    const cleared = Object.fromEntries([...current.keys()].map((name) => [name, undefined]))
    setParams({ ...cleared, ...Object.fromEntries(next) }, { replace: true })
  }
  if (error) return <Empty title="Cannot load this page">{error.message}</Empty>
  const Shown = data?.[view]
  return Shown ? <Shown params={params} setParams={replaceParams} /> : <div class="empty loading">Loading…</div>
}
