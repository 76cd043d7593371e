/**
 * runc turns off the translation of LF to CR LF on the container's terminal, and turns on output processing on its own, while the process
 * already runs. Early output could be translated twice or not at all. So runc's terminal never translates, and missing CRs are added here.
 */
import { pipeline, type Readable, Transform } from 'node:stream'

export function withCarriageReturns(output: Readable): Readable {
  let endedWithReturn = false
  const translated = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      const text = chunk.toString('latin1').replace(endedWithReturn ? /(?<!^|\r)\n/g : /(?<!\r)\n/g, '\r\n')
      endedWithReturn = text.endsWith('\r')
      done(null, Buffer.from(text, 'latin1'))
    },
  })
  // The reader gets any error from the returned stream.
  return pipeline(output, translated, () => {})
}
