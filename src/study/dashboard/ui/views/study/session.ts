/** The page's end of a Study session. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { TraceFile } from '../../../../../kernel/trace/event.js'
import { unpackTrace } from '../../../../../kernel/trace/pack.js'
import type { Catalog, Position, StudyCommand, StudyReply } from '../../../../protocol.js'
import type { StudyApi } from '../../../protocol/study.js'
import { apiClient } from '../../lib/api.js'

const api = apiClient<StudyApi>('study')

export interface ShownRun extends Position {
  readonly trace: TraceFile
}

interface State {
  readonly catalogue?: Catalog
  readonly run?: ShownRun | undefined
  /** The commands that have no reply yet. */
  readonly pending: readonly StudyCommand[]
  readonly error?: string | undefined
  readonly ended?: boolean
}

export interface Session extends State {
  send(command: StudyCommand): void
}

function afterReply(state: State, reply: StudyReply): State {
  if ('catalogue' in reply) return { ...state, ...reply }
  const [command, ...pending] = state.pending
  if ('error' in reply) return { ...state, pending, error: reply.error.message, run: command?.type === 'open' ? undefined : state.run }
  const { header, records } = unpackTrace(JSON.parse(reply.position.added))
  const kept = state.run?.trace.records.slice(0, reply.position.kept) ?? []
  return { ...state, pending, error: undefined, run: { ...reply.position, trace: { header, records: kept.concat(records) } } }
}

export function useSession(): Session {
  const [state, setState] = useState<State>({ pending: [] })
  const write = useRef<(command: StudyCommand) => void>(() => {})
  useLayoutEffect(() => {
    const left = new AbortController()
    write.current = api.open('session', {}, left.signal, {
      item: (reply) => setState((before) => afterReply(before, reply)),
      end: (error) => setState({ pending: [], ended: true, error: error?.message }),
    })
    return () => left.abort()
  }, [])
  const send = (command: StudyCommand): void => {
    setState((before) => ({ ...before, pending: [...before.pending, command] }))
    write.current(command)
  }
  return { ...state, send }
}
