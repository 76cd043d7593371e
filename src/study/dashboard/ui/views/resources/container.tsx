/** A container's log and terminal. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { messageOf } from '../../../../../base/errors.js'
import type { ContainerRef } from '../../../protocol/resources.js'
import { Empty, Loaded, Notice } from '../../components/basics.js'
import { Log, withoutColors } from '../../components/log.js'
import { summary } from '../../lib/cluster.js'
import { setParams, useRoute } from '../../lib/router.js'
import { podsApi, type TabProps } from './model.js'

const logLengthMax = 250_000

function useContainer({ target: { namespace, name }, object: { containers = [] } }: TabProps) {
  const { params } = useRoute()
  const container = (containers.find((one) => one.name === params['container']) ?? containers[0])?.name ?? ''
  const menu = (
    <select aria-label="Container" value={container} onChange={({ currentTarget }) => setParams({ container: currentTarget.value })}>
      {containers.map((one) => (
        <option key={one.name}>{one.name}</option>
      ))}
    </select>
  )
  return { source: { namespace, name, container }, menu }
}

const isSimulated = (): boolean => summary.value?.runtime === 'sim'
const simulatedHint = 'The sim runtime runs no programs.'

export function ContainerLog(props: TabProps) {
  const { source, menu } = useContainer(props)
  const [previous, setPrevious] = useState(false)
  const restarts = props.object.summary['Restarts']?.split(' ')[0]
  return (
    <>
      <div class="toolbar row">
        {menu}
        <label>
          <input type="checkbox" checked={previous} onChange={() => setPrevious(!previous)} /> Previous run
        </label>
      </div>
      <LogText key={restarts} {...source} previous={previous} />
    </>
  )
}

function LogText(params: ContainerRef & { previous: boolean }) {
  const remote = podsApi.useStream('log', params, (text: string | undefined, more) =>
    ((text ?? '') + withoutColors(more)).slice(-logLengthMax),
  )
  return (
    <>
      <Loaded remote={remote}>
        {(text) => (text ? <Log>{text}</Log> : <Empty title="The log is empty">{isSimulated() && simulatedHint}</Empty>)}
      </Loaded>
      {remote.ended && <Notice tone="neutral">The log stream has ended.</Notice>}
    </>
  )
}

/** A link never starts a command: that takes a click. */
export function ContainerTerminal(props: TabProps) {
  const { source, menu } = useContainer(props)
  const [command, setCommand] = useState('sh')
  const [session, setSession] = useState<ContainerRef & { command: string[] }>()
  const [ending, setEnding] = useState('')
  const host = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const element = host.current
    const left = new AbortController()
    setEnding('')
    if (session && element)
      import('./terminal.js')
        .then(({ runTerminal }) => runTerminal(element, session, left.signal, setEnding))
        .catch((error: unknown) => setEnding(messageOf(error)))
    return () => left.abort()
  }, [session])
  const connect = (event: Event) => {
    event.preventDefault()
    setSession({ ...source, command: command.trim().split(/\s+/) })
  }
  return (
    <>
      <form class="toolbar row" onSubmit={connect}>
        {menu}
        <input
          class="mono fill"
          aria-label="Command"
          required
          value={command}
          onInput={({ currentTarget }) => setCommand(currentTarget.value)}
        />
        <button type="submit" class="primary">
          {session ? 'Reconnect' : 'Connect'}
        </button>
      </form>
      {session ? (
        <div class="console fill">
          <div ref={host} />
        </div>
      ) : (
        <Empty title="Not connected">
          {isSimulated() ? simulatedHint : 'Connect to run the command in the container. Shift+Tab leaves the terminal.'}
        </Empty>
      )}
      {ending && <Notice tone="neutral">{ending}</Notice>}
    </>
  )
}
