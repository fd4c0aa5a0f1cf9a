using RedisLocking.Settings;

namespace RedisLocking.Server.Settings;

/// <summary>
/// Reads configuration sections with a <see cref="SectionReader"/>, and divides the problems into errors, warnings and unknown names. The service is
/// stricter than the library: most problems that the library only logs are errors that prevent the service from starting.
/// </summary>
internal sealed class SettingsReader
{
    private readonly SectionReader _reader = new();

    /// <summary>Gets the errors. Each message includes the name of the setting and the allowed format.</summary>
    public IReadOnlyList<string> Errors =>
    [
        .. from problem in _reader.Problems
           where problem.Kind is not (SettingProblemKind.Suspicious or SettingProblemKind.ForeignName)
           select problem.Message,
    ];

    /// <summary>Gets the warnings for settings that probably don't do what was intended.</summary>
    public IEnumerable<string> Warnings => GetProblems(SettingProblemKind.Suspicious).Select(problem => problem.Message);

    /// <summary>Gets the unknown names that might belong to another program.</summary>
    public IEnumerable<string> UnknownNames => GetProblems(SettingProblemKind.ForeignName).Select(problem => problem.Path);

    /// <inheritdoc cref="SectionReader.NormalizedValues"/>
    public IReadOnlyDictionary<string, string?> NormalizedValues => _reader.NormalizedValues;

    /// <inheritdoc cref="SectionReader.Read"/>
    public void Read(IConfiguration section, IReadOnlyList<SettingDefinition> definitions, bool isShared = false) =>
        _reader.Read(section, definitions, isShared);

    private IEnumerable<SettingProblem> GetProblems(SettingProblemKind kind) => _reader.Problems.Where(problem => problem.Kind == kind);
}
