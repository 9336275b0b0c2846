import react from '@vitejs/plugin-react'
import { defineConfig } from 'vite'

/** Written into the page at the build; the server puts a new nonce there for each page that it sends. */
const noncePlaceholder = 'CELERIAC_CSP_NONCE'

// `npm run dev --workspace @celeriac/web` shows changes at once, beside a platform on its usual port.
// oxlint-disable-next-line node/no-process-env
const platform = process.env['CELERIAC_SERVER'] ?? 'http://127.0.0.1:8780'

export default defineConfig({
  // Files refer to each other by relative URLs, and the server puts its base path into the page.
  base: './',
  plugins: [react()],
  html: { cspNonce: noncePlaceholder },
  resolve: { conditions: ['@celeriac/source', 'module', 'browser', 'development|production'] },
  build: {
    target: 'es2022',
    assetsInlineLimit: 0, // data: addresses are not allowed for scripts and fonts
    chunkSizeWarningLimit: 700,
    // The scripts of the first load compress better as one file than as twenty.
    rolldownOptions: {
      output: {
        codeSplitting: { groups: [{ name: 'shell', test: /\.([cm]?js|tsx?)$/, tags: ['$initial'] }] },
      },
    },
  },
  worker: { format: 'es' },
  server: {
    port: 8790,
    proxy: { '/api': { target: platform, changeOrigin: true }, '/openapi.json': platform },
  },
})
