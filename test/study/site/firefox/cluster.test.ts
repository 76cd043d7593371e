process.env.TROUPE_BROWSER = 'firefox'
await import('../../playground/browser.test.js')
