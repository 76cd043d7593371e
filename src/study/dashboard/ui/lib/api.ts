/** The typed client of one group of routes, and hooks on top of it. */
import { useEffect, useMemo, useReducer } from 'preact/hooks'
import { type CodedError, fromWire } from '../../../../base/errors.js'
import { type Api, type StreamFrame, subprotocol } from '../../protocol/api.js'
import { disconnected, post, token } from './session.js'

const retryMs = 1_500

export interface Remote<T> {
  /** The last value. It is kept after an error. */
  data?: T
  error?: CodedError | undefined
  ended?: boolean
}

interface Listener<Item> {
  item(item: Item): void
  end(error?: CodedError): void
}

/** State that starts empty whenever `key` changes. `start` runs again, keeping the state, when `version` changes. */
function useRemote<T>(key: string, version: unknown, start: (update: (change: Remote<T>) => void, signal: AbortSignal) => void): Remote<T> {
  const state = useMemo(() => ({ key, remote: {} as Remote<T> }), [key])
  const [, render] = useReducer<number, void>((count) => count + 1, 0)
  useEffect(() => {
    const left = new AbortController()
    start((change) => {
      if (left.signal.aborted) return
      state.remote = { ...state.remote, ...change }
      render()
    }, left.signal)
    return () => left.abort()
  }, [state, version])
  return state.remote
}

function openStream<Item>(path: string, params: object, signal: AbortSignal, listener: Listener<Item>): (input: unknown) => void {
  const socket = new WebSocket(`ws://${location.host}/api/${path}`, [subprotocol, token()])
  const unsent: unknown[] = [params]
  const flush = () => {
    for (const message of unsent.splice(0)) if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message))
  }
  const close = () => socket.close()
  let error: CodedError | undefined = disconnected()
  signal.addEventListener('abort', close)
  socket.onopen = flush
  socket.onmessage = ({ data }) => {
    const frame = JSON.parse(data) as StreamFrame<Item>
    if ('item' in frame) listener.item(frame.item)
    else error = 'error' in frame ? fromWire(frame.error) : undefined
  }
  socket.onclose = () => {
    signal.removeEventListener('abort', close)
    if (!signal.aborted) listener.end(error)
  }
  return (input) => {
    unsent.push(input)
    if (socket.readyState !== WebSocket.CONNECTING) flush()
  }
}

export function apiClient<A extends Api>(group: string) {
  type Calls = A['calls']
  type Streams = A['streams']

  const call = <N extends keyof Calls & string>(name: N, params: Calls[N]['params'], signal?: AbortSignal) =>
    post<Calls[N]['result']>(`${group}/${name}`, params, signal)

  /** Returns a function that sends input. */
  const open = <N extends keyof Streams & string>(
    name: N,
    params: Streams[N]['params'],
    signal: AbortSignal,
    listener: Listener<Streams[N]['item']>,
  ): ((input: Streams[N]['input']) => void) => openStream(`${group}/${name}`, params, signal, listener)

  /** Calls when the parameters or `version` change, and again after `everyMs` while the page is visible. */
  function useCall<N extends keyof Calls & string>(
    name: N,
    params: Calls[N]['params'],
    { everyMs, version }: { everyMs?: number | undefined; version?: unknown } = {},
  ): Remote<Calls[N]['result']> {
    return useRemote(JSON.stringify([name, params]), version, async function load(update, signal) {
      if (signal.aborted) return
      await call(name, params, signal).then(
        (data) => update({ data, error: undefined }),
        (error: CodedError) => update({ error }),
      )
      if (everyMs) setTimeout(() => requestAnimationFrame(() => load(update, signal)), everyMs)
    })
  }

  /** The last item, or the items folded by `reduce`. After an error it reconnects, and the fold starts again. */
  function useStream<N extends keyof Streams & string, T = Streams[N]['item']>(
    name: N,
    params: Streams[N]['params'],
    reduce: (state: T | undefined, item: Streams[N]['item']) => T = (_, item) => item as T,
  ): Remote<T> {
    return useRemote<T>(JSON.stringify([name, params]), undefined, function connect(update, signal) {
      if (signal.aborted) return
      let data: T | undefined
      open(name, params, signal, {
        item: (item) => update({ data: (data = reduce(data, item)), error: undefined }),
        end(error) {
          update({ error, ended: !error })
          if (error) setTimeout(() => connect(update, signal), retryMs)
        },
      })
    })
  }

  return { call, open, useCall, useStream }
}
