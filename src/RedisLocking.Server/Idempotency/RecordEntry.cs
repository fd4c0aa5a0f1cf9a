namespace RedisLocking.Server.Idempotency;

/// <summary>Tracks the values that one request has written to its idempotency record, so that the request replaces or removes only those values.</summary>
/// <param name="key">The key of the record.</param>
/// <param name="startValue">The value that indicates that the request has started. It must be unique, as a GUID or a ciphertext with a nonce is.</param>
internal sealed class RecordEntry(string key, byte[] startValue)
{
    /// <summary>
    /// Gets an ID that distinguishes this request from others with the same key. The Redis store uses it to ignore delayed writes of this request after its
    /// record was removed.
    /// </summary>
    public Guid Id { get; } = Guid.NewGuid();

    public string Key => key;

    public byte[] StartValue => startValue;

    /// <summary>Gets or sets the outcome that was sent to the store to replace <see cref="StartValue"/>, or null if none was sent.</summary>
    /// <remarks>The write might have failed, so the record can still contain the start value.</remarks>
    public byte[]? Outcome { get; set; }

    /// <summary>Gets or sets a value indicating whether a call of this request received no reply, and might therefore still reach the store.</summary>
    public bool MayArriveLate { get; set; }
}
