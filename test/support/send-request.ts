/**
 * Works like `fetch`, but repeats a request if the server asks for that. A server does so after a
 * stall, which a busy host can cause in any test.
 */
export async function sendRequest(url: string | URL, init?: RequestInit): Promise<Response> {
  for (;;) {
    const response = await fetch(url, init)
    const isLate =
      response.status === 503 && (await response.clone().text()).includes('send it again')
    if (!isLate) return response
  }
}
