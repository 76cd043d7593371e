/** Loaded on first use, because xterm.js is larger than the rest of the page. */
import { FitAddon } from '@xterm/addon-fit'
import { Terminal } from '@xterm/xterm'
import type { PodsApi } from '../../../protocol/resources.js'
import { themeValue } from '../../lib/theme.js'
import { podsApi } from './model.js'

export function runTerminal(
  element: HTMLElement,
  params: PodsApi['streams']['terminal']['params'],
  signal: AbortSignal,
  onEnd: (reason: string) => void,
): void {
  if (signal.aborted) return
  const terminal = new Terminal({
    fontFamily: themeValue('mono'),
    fontSize: 12,
    lineHeight: 1.2,
    theme: { background: themeValue('console') },
  })
  const fit = new FitAddon()
  terminal.loadAddon(fit)
  // A container's output must not create links (OSC 8).
  terminal.parser.registerOscHandler(8, () => true)
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(key === 'Tab' && shiftKey))
  terminal.open(element)
  fit.fit()
  const send = podsApi.open('terminal', params, signal, {
    item: (text) => terminal.write(text, () => send({ ack: true })),
    end: (error) => onEnd(error?.message ?? 'The command has exited.'),
  })
  send({ cols: terminal.cols, rows: terminal.rows })
  terminal.onData((text) => send({ text }))
  terminal.onResize(send)
  terminal.focus()
  const observer = new ResizeObserver(() => fit.fit())
  observer.observe(element)
  signal.addEventListener('abort', () => {
    observer.disconnect()
    terminal.dispose()
  })
}
