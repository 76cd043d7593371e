/**
 * Markdown as Preact elements. No HTML is ever parsed: tags show as text, images as their description, and only links to the web or this
 * site are links.
 */
import { lexer, type MarkedToken, type Token, type Tokens } from 'marked'
import { type ComponentChildren, createContext } from 'preact'
import { useContext, useMemo } from 'preact/hooks'

/** Gives the address on this site for a relative link, if it has one. */
export const RelativeLinks = createContext<(link: string) => string | undefined>(() => undefined)

export function Markdown({ text }: { text: string }) {
  return useMemo(() => <div class="prose">{elements(lexer(text))}</div>, [text])
}

/** The first paragraph, and the rest. */
export function splitLead(text: string): readonly [string, string] {
  const lead = lexer(text)[0]?.raw ?? ''
  return [lead, text.slice(lead.length)]
}

const elements = (tokens: readonly Token[]): ComponentChildren => tokens.map((token) => element(token as MarkedToken))

const withEntities = (text: string): string =>
  text.replace(/&#?\w+;/g, (entity) => new DOMParser().parseFromString(`<pre>${entity}`, 'text/html').body.textContent ?? entity)

const wrappers = {
  paragraph: 'p',
  blockquote: 'blockquote',
  strong: 'strong',
  em: 'em',
  del: 'del',
  list_item: 'li',
} as const

function element(token: MarkedToken): ComponentChildren {
  switch (token.type) {
    case 'space':
    case 'def':
      return null
    case 'text':
      return token.tokens ? elements(token.tokens) : withEntities(token.text)
    case 'escape':
    case 'image':
      return token.text
    case 'codespan':
      return <code>{token.text}</code>
    case 'code':
      return <pre>{token.text}</pre>
    case 'heading':
      return <h3 data-depth={token.depth}>{elements(token.tokens)}</h3>
    case 'br':
      return <br />
    case 'hr':
      return <hr />
    case 'list':
      return token.ordered ? <ol start={Number(token.start)}>{elements(token.items)}</ol> : <ul>{elements(token.items)}</ul>
    case 'table':
      return table(token)
    case 'link':
      return <Link token={token} />
    case 'html':
    case 'checkbox':
      return token.raw
    default: {
      const Wrapper = wrappers[token.type]
      return <Wrapper>{elements(token.tokens)}</Wrapper>
    }
  }
}

function Link({ token: { href, tokens } }: { token: Tokens.Link }): ComponentChildren {
  const resolve = useContext(RelativeLinks)
  const onSite = href.startsWith('#/') ? href : resolve(href)
  if (onSite) return <a href={onSite}>{elements(tokens)}</a>
  // A new tab keeps the lab's grade and run.
  const address = /^(\.\/|labs\/)?api\.md(#|$)/.test(href) ? '#/api' : href
  if (address === href && !/^https?:\/\//i.test(href)) return elements(tokens)
  return (
    <a href={address} target="_blank" rel="noreferrer">
      {elements(tokens)}
    </a>
  )
}

function table({ header, rows }: Tokens.Table): ComponentChildren {
  return (
    <table class="table">
      <thead>
        <tr>
          {header.map(({ tokens }) => (
            <th>{elements(tokens)}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((cells) => (
          <tr>
            {cells.map(({ tokens }) => (
              <td>{elements(tokens)}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
}
