/** A trace written to a file in the form that its name ends in. */
import { extname } from 'node:path'
import { CodedError } from '../../base/errors.js'
import type { TraceFile } from '../../trace/event.js'
import { renderTrace, type TraceFormat, writeText } from './trace.js'

const formats: Readonly<Record<string, TraceFormat>> = {
  '.ndjson': 'ndjson',
  '.html': 'html',
  '.json': 'perfetto',
  '.shiviz': 'shiviz',
  '.mmd': 'mermaid',
  '.txt': 'columns',
}

/** Throws 'InvalidOption' for a name that ends in no form, before anything is done: to be asked early. */
export function traceFormatOf(file: string): TraceFormat {
  const format = formats[extname(file)]
  if (format) return format
  throw new CodedError('InvalidOption', `Cannot write "${file}": the file name must end in one of ${Object.keys(formats).join(', ')}`)
}

export async function saveTrace(file: string, trace: TraceFile): Promise<void> {
  await writeText(file, await renderTrace(trace, { format: traceFormatOf(file) }))
}
