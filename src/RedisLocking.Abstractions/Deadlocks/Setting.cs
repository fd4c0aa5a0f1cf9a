namespace RedisLocking;

/// <summary>The value of an option that knows whether the application has set it.</summary>
/// <remarks>
/// The configuration binder reads each property that the configuration does not name, and writes the value back. It does not
/// read a property that the configuration names. So writing the value that was just read does not count as setting it.
/// </remarks>
internal sealed class Setting<T>
    where T : struct, IEquatable<T>
{
    private T? _value;
    private T? _lastRead;

    public bool IsSet => _value is not null;

    public T Read(T defaultValue) => (_lastRead = _value ?? defaultValue).Value;

    public void Write(T value)
    {
        if (_lastRead?.Equals(value) != true)
            _value = value;
        _lastRead = null;
    }
}
