namespace RedisLocking.Server.Idempotency;

/// <summary>What one request writes to the record of its key. A request replaces and removes only what it has written itself.</summary>
/// <param name="key">The key of the record.</param>
/// <param name="begun">Says that the request has begun. No two requests have the same bytes, because they are encrypted with a random nonce.</param>
internal sealed class RequestNote(string key, byte[] begun)
{
    public Guid Id { get; } = Guid.NewGuid();

    public string Key => key;

    public byte[] Begun => begun;

    /// <summary>The outcome that may have replaced <see cref="Begun"/>. Null if none was sent.</summary>
    public byte[]? Outcome { get; set; }

    /// <summary>Whether an unanswered call of the request may still reach the store.</summary>
    public bool MayArriveLate { get; set; }
}
