/** Tells failed assertions and mistakes in code from errors that a correct program can meet. */

const errorClass = /^(Type|Reference|Range|Syntax|URI|Eval|JestExtend)Error$|Assertion|^Invariant/
const libraryFrame = /node:|node_modules|<anonymous>\)?$|[/\\]src[/\\](base[/\\]assert|(chunks|user-actors)[/\\])/
const causesMax = 20

/**
 * The class and place of the assertion or programming error that `error` is or wraps, as in 'TypeError at file:///a.mjs:3:9'.
 * A CodedError is deliberate, whatever caused it. Classes are matched by name, because a test runner may load its own copies of them.
 */
export function programmingErrorOf(error: unknown): string | undefined {
  const queue = [error]
  for (let i = 0; i < queue.length && i < causesMax; i++) {
    const one = queue[i] as Partial<AggregateError> | null
    if (typeof one !== 'object' || one === null || one.name === 'CodedError') continue
    const name = classOf(one)
    if (name) return `${name}${placeOf(String(one.stack))}`
    queue.push(one.cause, ...(Array.isArray(one.errors) ? one.errors.slice(0, causesMax) : []))
  }
  return undefined
}

/** For the log record of an error that a component survives. The simulator can fail a run on a record that has this field. */
export function bugFieldOf(error: unknown): { readonly programmingError?: string } {
  const programmingError = programmingErrorOf(error)
  return programmingError ? { programmingError } : {}
}

function classOf(error: Partial<Error>): string | undefined {
  // Jest's and Playwright's `expect` set matcherResult. The message is that of tiny-invariant and of most hand-written helpers.
  if ('matcherResult' in error || /^(assertion|invariant) failed/i.test(String(error.message))) return 'AssertionError'
  const names = [error.name]
  // Read `name` from the descriptor, because DOMException's getter throws when it is called on the prototype.
  for (let level = error; level !== null; level = Object.getPrototypeOf(level))
    names.push(Object.getOwnPropertyDescriptor(level, 'name')?.value, level.constructor?.name)
  return names.find((name) => errorClass.test(String(name)))
}

function placeOf(stack: string): string {
  const frames = stack.split('\n').filter((line) => /^\s+at .*:\d+:\d+\)?$/.test(line))
  const frame = frames.find((line) => !libraryFrame.test(line))
  return frame ? ` at ${frame.replace(/^\s+at (async )?([^(]*\()?|\)$/g, '')}` : ''
}
