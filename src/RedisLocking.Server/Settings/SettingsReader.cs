using RedisLocking.Settings;

namespace RedisLocking.Server.Settings;

/// <summary>
/// Reads configuration sections with a <see cref="SectionReader"/>, and divides the problems into errors and unknown names. The service is stricter
/// than the library, because it has no application whose settings could be in the same section.
/// </summary>
internal sealed class SettingsReader
{
    private readonly SectionReader _reader = new();

    /// <summary>Gets the errors. Each message includes the name of the setting and the allowed format.</summary>
    public IReadOnlyList<string> Errors =>
    [
        .. from problem in _reader.Problems
           where problem.Kind != SettingProblemKind.ForeignName
           select problem.Message,
    ];

    /// <summary>Gets the unknown names that might belong to another program.</summary>
    public IEnumerable<string> UnknownNames =>
        _reader.Problems.Where(problem => problem.Kind == SettingProblemKind.ForeignName).Select(problem => problem.Path);

    /// <inheritdoc cref="SectionReader.NormalizedValues"/>
    public IReadOnlyDictionary<string, string?> NormalizedValues => _reader.NormalizedValues;

    /// <inheritdoc cref="SectionReader.Read"/>
    public void Read(IConfiguration section, IReadOnlyList<SettingDefinition> definitions, bool isShared = false) =>
        _reader.Read(section, definitions, isShared);
}
