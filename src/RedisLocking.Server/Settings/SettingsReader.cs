using System.Globalization;
using RedisLocking.Core.Text;

namespace RedisLocking.Server.Settings;

/// <summary>
/// Checks sections of the configuration before the framework binds them. The framework would ignore unknown names, accept null for a
/// list, and end the process with a stack trace if it cannot read a value.
/// </summary>
internal sealed class SettingsReader
{
    // Short names of other programs, such as Host and Port, may be similar by chance.
    private const int ShortName = 4;

    private readonly List<string> _mistakes = [];
    private readonly List<string> _unknown = [];
    private readonly Dictionary<string, string?> _rewritten = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The mistakes, each with the name of the setting and the allowed form.</summary>
    public IReadOnlyList<string> Mistakes => _mistakes;

    /// <summary>Unknown names that may belong to another program.</summary>
    public IReadOnlyList<string> Unknown => _unknown;

    /// <summary>Values in the form that the framework reads, if they had another one.</summary>
    public IReadOnlyDictionary<string, string?> Rewritten => _rewritten;

    /// <summary>Checks a section.</summary>
    /// <param name="section">The section.</param>
    /// <param name="known">The settings that it may have.</param>
    /// <param name="isShared">Whether other programs use a section with this name too. Then only a name that is similar to a known one is a mistake.</param>
    public void Read(IConfiguration section, IReadOnlyList<KnownSetting> known, bool isShared = false)
    {
        foreach (var setting in section.GetChildren())
        {
            if (known.FirstOrDefault(one => one.Name.Equals(setting.Key, StringComparison.OrdinalIgnoreCase)) is { } found)
                Read(setting, found);
            else if (Spelling.Closest(setting.Key, [.. known.Select(one => one.Name)]) is { } similar && (similar.Length > ShortName || !isShared))
                _mistakes.Add($"{setting.Path} is unknown. Do you mean {similar}?");
            else if (isShared)
                _unknown.Add(setting.Path);
            else
                _mistakes.Add($"{setting.Path} is unknown. Allowed are {string.Join(", ", known.Select(one => one.Name))}.");
        }
    }

    private void Read(IConfigurationSection setting, KnownSetting known)
    {
        var isList = known.Parts is not null || known.Type == typeof(IList<string>);
        if (isList)
            ReadList(setting, known.Parts);
        else if (setting.GetChildren().Any())
            _mistakes.Add($"{setting.Path} must be a single value, but it has parts.");
        else if (setting.Value?.Trim() is { Length: > 0 } value)
            ReadValue(setting, known.Type, value);
    }

    private void ReadList(IConfigurationSection list, IReadOnlyList<KnownSetting>? parts)
    {
        var elements = list.GetChildren().ToList();
        if (elements.Count == 0 && list.Value is null)
            _mistakes.Add($"{list.Path} is null. Write a list, or remove it.");
        else if (list.Value is { Length: > 0 })
            _mistakes.Add($"{list.Path} must be a list. The name of its first element is {list.Path}:0.");
        foreach (var element in elements)
        {
            if (parts is not null && element.GetChildren().Any())
                Read(element, parts);
            else if (parts is not null)
                _mistakes.Add($"{element.Path} must have {string.Join(", ", parts.Select(part => part.Name))}.");
            else if (element.Value is { } text)
                ReadText(element, text);
            else
                _mistakes.Add($"{element.Path} must be a text.");
        }
    }

    private void ReadValue(IConfigurationSection setting, Type type, string value)
    {
        if (type == typeof(string))
            ReadText(setting, setting.Value!);
        else if (type == typeof(bool) && !bool.TryParse(value, out _))
            _mistakes.Add($"{setting.Path} must be true or false; it is '{value}'.");
        else if (type == typeof(int) && !int.TryParse(value, NumberStyles.Integer, CultureInfo.InvariantCulture, out _))
            _mistakes.Add($"{setting.Path} must be a whole number; it is '{value}'.");
        else if (type == typeof(TimeSpan))
            ReadDuration(setting, value);
    }

    /// <summary>Removes the carriage return at the end of a value, which a file of variables has if it was saved on Windows.</summary>
    private void ReadText(IConfigurationSection setting, string text)
    {
        if (text.EndsWith('\r'))
            _rewritten[setting.Path] = text.TrimEnd('\r');
    }

    /// <summary>Reads a duration. The framework would read a number without a unit as days.</summary>
    private void ReadDuration(IConfigurationSection setting, string value)
    {
        if (value.Contains(':', StringComparison.Ordinal) && TimeSpan.TryParse(value, CultureInfo.InvariantCulture, out _))
            return;
        if (TypedDuration.TryParse(value, out var duration))
            _rewritten[setting.Path] = duration.ToString("c", CultureInfo.InvariantCulture);
        else
            _mistakes.Add($"{setting.Path} must be a duration such as 30s, 5m or 00:00:30; it is '{value}'.");
    }
}
