namespace RedisLocking.Server.Idempotency;

/// <summary>Tracks what one request has written to the record of its key. A request replaces and removes only its own values.</summary>
/// <param name="key">The key of the record.</param>
/// <param name="startValue">The value that indicates that the request has started. It must be unique, as a GUID or a ciphertext with a nonce is.</param>
internal sealed class RecordEntry(string key, byte[] startValue)
{
    /// <summary>Gets the ID that distinguishes the withdrawal key of this request from those of other requests with the same key.</summary>
    public Guid Id { get; } = Guid.NewGuid();

    public string Key => key;

    public byte[] StartValue => startValue;

    /// <summary>Gets or sets the outcome that might have replaced <see cref="StartValue"/>, or null if none was sent.</summary>
    public byte[]? Outcome { get; set; }

    /// <summary>Gets or sets a value indicating whether a call without a reply might still reach the store.</summary>
    public bool MayArriveLate { get; set; }
}
