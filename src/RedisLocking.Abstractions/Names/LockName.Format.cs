namespace RedisLocking;

// The analyzers compile the other part of this class, but never format a name.
public sealed partial class LockName
{
    /// <summary>
    /// Creates a name from an interpolated string, and escapes the inserted values (<c>:</c> becomes <c>%3A</c>).
    /// Different lists of values therefore never produce the same name: <c>LockName.Format($"transfer:{from}:{to}")</c>.
    /// </summary>
    /// <param name="name">
    /// The interpolated string. Its literal parts aren't changed. Adjacent values must be separated by one of <c>: / | , ; = &amp; # ?</c>,
    /// because these characters never appear unescaped in a value.
    /// </param>
    /// <exception cref="ArgumentException">
    /// A value is null, two values have no separator between them, or the name is empty or longer than 1,024 bytes.
    /// </exception>
    public static LockName Format(LockNameInterpolatedStringHandler name) => new(name.ToNameText());
}
