// Reads a streamed answer.

/**
 * Yields the whole lines of each part that arrives; the list can be empty. Leaving the loop
 * closes the connection.
 * @param {Response} response @returns {AsyncGenerator<string[]>}
 */
export async function* linesOf(response) {
  if (!response.body) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = part.value.split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? '';
      yield lines;
    }
    if (rest) yield [rest];
  } finally {
    reader.cancel().catch(() => {});
  }
}

/**
 * Server-sent events. EventSource cannot send a token.
 * @typedef {{type: string, data: string, id: string}} ServerEvent
 * @param {Response} response @returns {AsyncGenerator<ServerEvent[]>}
 */
export async function* eventsOf(response) {
  let event = { type: '', data: '', id: '' };
  for await (const lines of linesOf(response)) {
    const events = [];
    for (const line of lines) {
      const value = line.slice(line.indexOf(':') + 1).trimStart();
      if (line.startsWith('event:')) event.type = value;
      else if (line.startsWith('data:')) event.data += value;
      else if (line.startsWith('id:')) event.id = value;
      else if (line === '') {
        if (event.data) events.push({ ...event, type: event.type || 'message' });
        event = { type: '', data: '', id: '' };
      }
    }
    yield events;
  }
}
