/** A file name for people, and one that every client understands (RFC 6266). */
export function attachment(name: string): string {
  const plain = name.replaceAll(/[^\w.+-]/g, '_')
  const encoded = encodeURIComponent(name).replaceAll(
    /['()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  )
  return `attachment; filename="${plain}"; filename*=UTF-8''${encoded}`
}
