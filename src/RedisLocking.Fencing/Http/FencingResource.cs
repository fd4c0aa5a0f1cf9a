namespace RedisLocking;

/// <summary>
/// Specifies how a request identifies the lock of its fencing token. A lock name can contain user input, which might appear in the receiver's logs.
/// </summary>
public enum FencingResource
{
    /// <summary>
    /// The SHA-256 hash of the UTF-8 encoded name, in lowercase hexadecimal. It's the same for all holders of the lock. Anyone who can guess a name can
    /// verify that guess.
    /// </summary>
    Hash = 0,

    /// <summary>The name itself, percent-encoded.</summary>
    Name = 1,

    /// <summary>The lock isn't identified. The receiver determines from the URL which lock protects the resource.</summary>
    None = 2,
}
