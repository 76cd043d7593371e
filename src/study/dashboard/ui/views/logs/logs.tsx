/** Searches what the logs add-on has collected. */
import './logs.css'
import { useLayoutEffect, useState } from 'preact/hooks'
import type { CollectedLog, LogQuery, LogSearchResult } from '../../../../../kubernetes/addons/logs/protocol.js'
import type { LogsApi } from '../../../protocol/logs.js'
import { Card, Empty, Loaded, Notice } from '../../components/basics.js'
import { Log, LogLine, withoutColors } from '../../components/log.js'
import { apiClient } from '../../lib/api.js'
import { plural, timeOfDay } from '../../lib/format.js'
import { href, hrefWith, type Params, setParams, useRoute } from '../../lib/router.js'

const logsApi = apiClient<LogsApi>('logs')

const pageLines = 500
const burstLines = 10_000
const fields = { namespace: 'Namespace', pod: 'Pod, such as web-*', selector: 'Labels, such as app=web', actor: 'Actor' }
const menus = [
  {
    name: 'source',
    label: 'Source',
    choices: [
      ['', 'Pods and actors'],
      ['pod', 'Pods'],
      ['actor', 'Actors'],
    ],
  },
  {
    name: 'minutes',
    label: 'Period',
    choices: [
      ['', 'Any time'],
      ['5', 'Last 5 minutes'],
      ['60', 'Last hour'],
      ['1440', 'Last day'],
    ],
  },
]

export function LogsView() {
  const { params } = useRoute()
  const { q, regex, namespace, pod, selector, actor, minutes, source, until, burst } = params
  const limit = burst ? burstLines : pageLines
  const query = { [regex ? 'regex' : 'text']: q, namespace, pod, selector, actor, source, until: until && Number(until), limit } as LogQuery
  const remote = logsApi.useCall('search', { query, withinMs: Number(minutes ?? 0) * 60_000 }, { everyMs: until ? undefined : 2_000 })
  if (remote.error?.code === 'AddonDisabled')
    return (
      <Card title="Logs" class="fill">
        <Empty title="The logs add-on is off">
          Start the cluster with <code>--addons logs</code> to search the logs of all pods and actors, including deleted pods. Single logs
          are in the Actors and Resources views.
        </Empty>
      </Card>
    )
  return (
    <Card title="Logs" class="logs fill" tools={remote.data && <Paging result={remote.data} until={Number(until)} limit={limit} />}>
      <SearchForm params={params} />
      {remote.error?.code === 'InvalidOption' ? (
        <Notice>{remote.error.message}</Notice>
      ) : (
        <Loaded remote={remote}>
          {({ records }) =>
            records.length === 0 ? (
              <Empty title="No line matches" />
            ) : (
              <Log>
                {records.map((record) => (
                  <Line record={record} text={regex ? undefined : q} />
                ))}
              </Log>
            )
          }
        </Loaded>
      )}
    </Card>
  )
}

function Paging({ result: { records, truncated }, until, limit }: { result: LogSearchResult; until: number; limit: number }) {
  const showUntil = (at: number | undefined) => () => setParams({ until: at?.toString(), burst: undefined })
  const oldest = records[0]?.at
  // Pages end at a time, so a millisecond that fills a page needs a longer one.
  const showBurst = () => setParams({ burst: 'on' })
  const showOlder = oldest !== until ? showUntil(oldest) : limit < burstLines ? showBurst : showUntil(until - 1)
  return (
    <>
      <span class="muted">
        {plural(records.length, 'line')}, {until ? `until ${timeOfDay(until)}` : 'live'}
      </span>
      <button type="button" disabled={!truncated} onClick={showOlder}>
        Older
      </button>
      <button type="button" disabled={!until && records.length === 0} onClick={showUntil(until ? undefined : records.at(-1)?.at)}>
        {until ? 'Follow' : 'Pause'}
      </button>
    </>
  )
}

/** Typed text takes effect on submit, because each search reads the whole store. */
function SearchForm({ params }: { params: Params }) {
  const [values, setValues] = useState(params)
  useLayoutEffect(() => setValues(params), [params])
  const search = (changes: Params = {}) => setParams({ ...values, ...changes, until: undefined, burst: undefined })
  const text = (name: string, label: string) => ({
    'aria-label': label,
    placeholder: label,
    value: values[name] ?? '',
    onInput: (event: Event) => setValues({ ...values, [name]: (event.currentTarget as HTMLInputElement).value }),
  })
  const submit = (event: Event) => {
    event.preventDefault()
    search()
  }
  return (
    <form class="toolbar stack" onSubmit={submit}>
      <div class="row">
        <input type="search" class="fill" aria-keyshortcuts="/" {...text('q', 'Search the logs')} />
        <label>
          <input type="checkbox" checked={Boolean(values['regex'])} onChange={() => search({ regex: values['regex'] ? '' : 'on' })} />{' '}
          Regular expression
        </label>
        <button type="submit" class="primary">
          Search
        </button>
      </div>
      <div class="row">
        {menus.map(({ name, label, choices }) => (
          <select
            key={name}
            aria-label={label}
            value={values[name] ?? ''}
            onChange={({ currentTarget }) => search({ [name]: currentTarget.value })}
          >
            {choices.map(([value, title]) => (
              <option key={value} value={value}>
                {title}
              </option>
            ))}
          </select>
        ))}
        {Object.entries(fields).map(([name, label]) => (
          <input key={name} {...text(name, label)} />
        ))}
        {Object.keys(params).length > 0 && <a href={href('logs')}>Clear</a>}
      </div>
    </form>
  )
}

function Line({
  record: { at, level, namespace, pod, container, actor, message },
  text,
}: {
  record: CollectedLog
  text: string | undefined
}) {
  const line = withoutColors(message)
  const origin = actor ?? `${namespace}/${pod}/${container}`
  const start = text ? line.toLowerCase().indexOf(text.toLowerCase()) : -1
  const end = start + (text?.length ?? 0)
  return (
    <LogLine
      at={at}
      level={level}
      source={
        <a class="clip" title={origin} href={hrefWith({ namespace, pod, actor })}>
          {origin}
        </a>
      }
    >
      {start < 0 ? (
        line
      ) : (
        <>
          {line.slice(0, start)}
          <mark class="warn">{line.slice(start, end)}</mark>
          {line.slice(end)}
        </>
      )}
    </LogLine>
  )
}
