import { Store } from './store.js'

const storageKey = 'troupe.theme'
const systemIsDark = matchMedia('(prefers-color-scheme: dark)')
const systemTheme = () => (systemIsDark.matches ? 'dark' : 'light')

/** Canvases subscribe to it, because they must repaint. */
export const theme = new Store('light')

function apply(): void {
  const name = localStorage.getItem(storageKey) ?? systemTheme()
  document.documentElement.dataset['theme'] = name
  theme.set(name)
}

/** Choosing the system's theme follows the system again. */
export function toggleTheme(): void {
  const next = theme.value === 'dark' ? 'light' : 'dark'
  if (next === systemTheme()) localStorage.removeItem(storageKey)
  else localStorage.setItem(storageKey, next)
  apply()
}

/** The value of a variable of theme.css, such as 'accent'. */
export const themeValue = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim()

systemIsDark.addEventListener('change', apply)
apply()
