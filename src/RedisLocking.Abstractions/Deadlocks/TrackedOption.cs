namespace RedisLocking;

/// <summary>Stores the value of an option and tracks whether the application has set it.</summary>
/// <remarks>
/// For a property that is missing from the configuration, the configuration binder reads the value and writes it back. For a property that
/// is present, it writes without reading. Writing back the value that was just read therefore isn't treated as setting the option.
/// </remarks>
internal sealed class TrackedOption<T>
    where T : struct, IEquatable<T>
{
    private T? _value;
    private T? _lastRead;

    public bool IsSet => _value is not null;

    public T GetValue(T defaultValue)
    {
        var value = _value ?? defaultValue;
        _lastRead = value;
        return value;
    }

    public void SetValue(T value)
    {
        var isWriteBack = _lastRead is { } lastRead && lastRead.Equals(value);
        if (!isWriteBack)
            _value = value;
        _lastRead = null;
    }
}
