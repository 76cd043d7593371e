/** A list of test cases as JUnit XML. */

export interface TestCase {
  readonly group: string
  readonly name: string
  readonly tag: 'failure' | 'error' | 'skipped' | undefined
  readonly message: string
  readonly type?: string
  readonly lines: readonly string[]
}

/** XML 1.0 cannot represent most control characters, even as references. */
const escapeXml = (text: string): string =>
  text.replace(/[^\t\n\r -\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '\ufffd').replace(/[<>&"]/g, (one) => `&#${one.charCodeAt(0)};`)

export function junitSuite(
  suite: string,
  cases: readonly TestCase[],
  output: readonly string[],
  durationMs?: number,
  startedAt?: number,
): string {
  const time = durationMs === undefined ? '' : ` time="${(durationMs / 1000).toFixed(3)}"`
  const stamp = startedAt === undefined ? '' : ` timestamp="${new Date(startedAt).toISOString().slice(0, 19)}"`
  const count = (tag: TestCase['tag']): number => cases.filter((one) => one.tag === tag).length
  const totals = `tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}"${time}`
  const elements = cases.map(({ group, name, tag, type, message, lines }) => {
    const content = `${type ? ` type="${type}"` : ''} message="${escapeXml(message)}">${escapeXml(lines.join('\n'))}</${tag}>`
    const problem = tag ? `<${tag}${message ? content : '/>'}` : ''
    return `    <testcase classname="${escapeXml(group)}" name="${escapeXml(name)}">${problem}</testcase>`
  })
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${totals}>
  <testsuite name="${escapeXml(suite)}" ${totals} skipped="${count('skipped')}"${stamp}>
${elements.join('\n')}
    <system-out>${escapeXml(output.join('\n'))}</system-out>
  </testsuite>
</testsuites>
`
}
