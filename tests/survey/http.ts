/** Calls a server, and adds what its answers contain to a survey. */
import { until } from "../support/until.ts";
import type { Names } from "./names.ts";

interface Call {
  /** The request's body. A string is sent as it is, and anything else as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** The prefix of the surveyed names. By default it is the request's method and path. */
  readonly as?: string;
}

export class Caller {
  constructor(
    private readonly names: Names,
    private readonly server: string,
    readonly url: string,
    private readonly headers: Readonly<Record<string, string>> = {},
  ) {}

  /**
   * Sends a request such as `GET /status`, and adds the response's status, headers and fields to
   * the survey.
   */
  async add<T>(request: string, call: Call = {}): Promise<T> {
    const response = await this.send(request, call);
    const source = `${this.server} ${call.as ?? request} ${response.status}`;
    this.names.add(source);
    for (const [name] of response.headers) {
      if (/^(x-dynamo|location|retry-after)/.test(name)) this.names.add(`${source} header ${name}`);
    }
    const text = await response.text();
    if (response.status === 500) throw new Error(`${source}: ${text}`);
    if (!response.headers.get("content-type")?.includes("json")) return text as T;
    const answer = JSON.parse(text);
    this.names.addFields(source, answer);
    if (response.status >= 400 && answer.type) this.names.add(`${source} is ${answer.type}`);
    return answer;
  }

  /** Gets a document without adding it to the survey. */
  get<T>(path: string): Promise<T> {
    return this.peek(`GET ${path}`, {});
  }

  /** Sends any request without adding its response to the survey. */
  async peek<T>(request: string, call: Call): Promise<T> {
    const response = await this.send(request, call);
    if (!response.ok) throw new Error(`${request}: ${await response.text()}`);
    return await response.json();
  }

  /** Follows a stream of server-sent events. */
  async follow(path: string): Promise<Events> {
    const { body } = await this.send(`GET ${path}`, {});
    return new Events(this.names, this.server, body as ReadableStream<Uint8Array<ArrayBuffer>>);
  }

  private send(request: string, { body, headers }: Call): Promise<Response> {
    const [method = "", path] = request.split(" ");
    const isJson = body !== undefined && typeof body !== "string";
    return fetch(`${this.url}${path}`, {
      method,
      redirect: "manual",
      headers: { ...this.headers, ...isJson && { "content-type": "application/json" }, ...headers },
      body: isJson ? JSON.stringify(body) : body as string | undefined ?? null,
    });
  }
}

class Events implements AsyncDisposable {
  private readonly reader: ReadableStreamDefaultReader<string>;
  private readonly reading: Promise<void>;
  private text = "";

  constructor(
    private readonly names: Names,
    private readonly server: string,
    body: ReadableStream<Uint8Array<ArrayBuffer>>,
  ) {
    this.reader = body.pipeThrough(new TextDecoderStream()).getReader();
    this.reading = this.read();
  }

  /**
   * Waits for an event of each of the types, and adds its fields to the survey. Other events are
   * ignored, because they may or may not occur.
   */
  async add(types: readonly string[], depth = Infinity): Promise<void> {
    for (const type of types) {
      const pattern = new RegExp(`^event: ${type}\ndata: (.*)\n`, "m");
      await until(`the event ${type}`, () => pattern.test(this.text));
      const data = JSON.parse(pattern.exec(this.text)?.[1] as string);
      this.names.add(`${this.server} event ${type}`);
      this.names.addFields(`${this.server} event ${type}`, data, depth);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.reader.cancel();
    await this.reading;
  }

  private async read(): Promise<void> {
    for (let piece = await this.reader.read(); !piece.done; piece = await this.reader.read()) {
      this.text += piece.value;
    }
  }
}
