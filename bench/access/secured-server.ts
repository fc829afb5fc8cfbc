/** The role of all benchmark accounts: a client of the public namespace. */
export const ROLE = 'client@public'

/** Posts a form, retrying on 503. Rejects on any other error status. */
export async function post(url: string, form: Readonly<Record<string, string>>): Promise<string> {
  const headers = { connection: 'close' }
  const answer = await fetch(url, { method: 'POST', headers, body: new URLSearchParams(form) })
  const text = await answer.text()
  // The machine was too busy.
  if (answer.status === 503) return post(url, form)
  if (!answer.ok) throw new Error(`POST ${url}: ${answer.status} ${text}`)
  return text
}

/** Creates an account, makes the server require authentication, and returns the account's token. */
export async function requireAuthentication(httpPort: number, username: string): Promise<string> {
  const url = `http://127.0.0.1:${httpPort}`
  const password = 'a long secret'
  await post(`${url}/cairn/v1/users`, { username, password, role: ROLE })
  const login = await post(`${url}/nacos/v1/auth/login`, { username, password })
  await post(`${url}/cairn/v1/access/close`, {})
  return (JSON.parse(login) as { readonly accessToken: string }).accessToken
}
