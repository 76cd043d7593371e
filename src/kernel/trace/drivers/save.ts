/** Renders a trace in any export format, and writes it to a file. */

import { extname } from 'node:path'
import { CodedError, messageOf } from '../../../base/errors.js'
import { regularTargetOf, replaceFile } from '../../../base/machine/replace-file.js'
import { withoutWorkflowCommands } from '../../../base/platform/workflow-commands.js'
import { formatColumns } from '../columns.js'
import type { TraceFile } from '../event.js'
import { formatTrace } from '../file.js'
import { formatHtml } from '../html.js'
import { formatMermaid } from '../mermaid.js'
import { formatPerfetto } from '../perfetto.js'
import { readRun } from '../run.js'
import { formatShiviz } from '../shiviz.js'
import { readViewerScript } from './viewer-script.js'

export type TraceFormat = 'ndjson' | 'html' | 'perfetto' | 'shiviz' | 'mermaid' | 'columns'

const formats: Readonly<Record<string, TraceFormat>> = {
  '.ndjson': 'ndjson',
  '.html': 'html',
  '.json': 'perfetto',
  '.shiviz': 'shiviz',
  '.mmd': 'mermaid',
  '.txt': 'columns',
}

/** The format that a file name's extension selects. Throws 'InvalidOption'. */
export function traceFormatOf(file: string): TraceFormat {
  const format = formats[extname(file)]
  if (format) return format
  throw new CodedError('InvalidOption', `Cannot write "${file}": the file name must end in one of ${Object.keys(formats).join(', ')}`)
}

export async function saveTrace(file: string, trace: TraceFile): Promise<void> {
  await writeText(file, await renderTrace(trace, { format: traceFormatOf(file), output: file }))
}

/** Replaces a user's file, or keeps it on failure. Throws 'FileUnusable'. */
export async function writeText(path: string, text: string): Promise<void> {
  try {
    // A report for /dev/stdout does not pass through process.stdout.
    await replaceFile(path, (await ifRewritable(path)) ? text : withoutWorkflowCommands(text))
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot write "${path}": ${messageOf(error)}`, { cause: error })
  }
}

/** The path, unless it is a pipe or a device such as /dev/stdout, where a second write would not replace the first. */
export async function ifRewritable(path: string | undefined): Promise<string | undefined> {
  return path && (await regularTargetOf(path).catch(() => undefined)) && path
}

/** `output` is the file that the text is for. Without it, the text is for stdout. */
export async function renderTrace(
  file: TraceFile,
  { format, lines, output }: { readonly format: TraceFormat; readonly lines?: number; readonly output?: string },
  other?: TraceFile,
): Promise<string> {
  const run = () => readRun(file.header, file.records)
  switch (format) {
    case 'ndjson':
      return formatTrace(file)
    case 'html':
      return formatHtml(file, { script: await readViewerScript(), ...(other ? { other } : {}) })
    case 'perfetto':
      return formatPerfetto(run())
    case 'shiviz':
      return formatShiviz(run())
    case 'mermaid':
      return formatMermaid(run(), lines === undefined ? {} : { linesMax: lines })
    case 'columns':
      return formatColumns(run(), { width: process.stdout.columns ?? 200, colour: output === undefined && process.stdout.isTTY === true })
  }
}
