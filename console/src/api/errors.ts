/** A failed request. The status is 0 if the node did not respond. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly code = "",
  ) {
    super(message);
  }

  get isDenied(): boolean {
    return this.status === 401 || this.status === 403;
  }

  /** Whether the node is down, starting or without a quorum. A proxy reports the first as 502 or 504. */
  get isOutage(): boolean {
    return [0, 502, 503, 504].includes(this.status);
  }

  /** Whether a request that changes something may have taken effect nevertheless. */
  get isUncertain(): boolean {
    return this.status === 0 || this.status >= 500;
  }

  get isTemporary(): boolean {
    return this.isOutage || this.status === 429;
  }
}

export function toError(cause: unknown): ApiError {
  if (cause instanceof ApiError) return cause;
  return new ApiError(400, cause instanceof Error ? cause.message : String(cause));
}
