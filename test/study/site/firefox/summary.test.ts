process.env.TROUPE_BROWSER = 'firefox'
await import('../summary-browser.test.js')
