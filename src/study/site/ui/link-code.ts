/** Code in a link: deflated, in base64url. */

const codeBytesMax = 256 * 1024
const tooLarge = () => new Error(`A link can carry at most ${codeBytesMax / 1024} KiB of code.`)

export async function packCode(code: string): Promise<string> {
  const text = new Blob([code])
  if (text.size > codeBytesMax) throw tooLarge()
  const bytes = new Uint8Array(await new Response(text.stream().pipeThrough(new CompressionStream('deflate'))).arrayBuffer())
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
}

export async function unpackCode(packed: string): Promise<string> {
  const chunks: Uint8Array<ArrayBuffer>[] = []
  let size = 0
  const collect = (chunk: Uint8Array<ArrayBuffer>): void => {
    if ((size += chunk.length) > codeBytesMax) throw tooLarge()
    chunks.push(chunk)
  }
  try {
    const bytes = Uint8Array.from(atob(packed.replaceAll('-', '+').replaceAll('_', '/')), (one) => one.charCodeAt(0))
    await new Blob([bytes])
      .stream()
      .pipeThrough(new DecompressionStream('deflate'))
      .pipeTo(new WritableStream({ write: collect }))
  } catch {
    throw size > codeBytesMax ? tooLarge() : new Error('The code in this link is damaged. The link may have been cut off.')
  }
  return new Blob(chunks).text()
}
