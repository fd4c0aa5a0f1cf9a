using System.Text.RegularExpressions;
using RedisLocking.EfCoreSuites.Suites;

namespace RedisLocking.EfCoreSuites;

/// <summary>Represents the command line.</summary>
internal sealed class RunOptions
{
    private string[] _suiteNames = [];
    private Regex? _casePattern;

    public bool RunsSpecification { get; private set; } = true;

    public bool RunsGenerated { get; private set; } = true;

    /// <summary>Gets whether every specification test runs, instead of a sample of each suite.</summary>
    public bool RunsAllTests { get; private set; }

    public bool IsVerbose { get; private set; }

    public bool HasCaseFilter => _casePattern is not null;

    public int Seed { get; private set; } = 1;

    /// <exception cref="ArgumentException">An argument is invalid.</exception>
    public static RunOptions Parse(string[] arguments)
    {
        var options = new RunOptions();
        var remaining = new Queue<string>(arguments);
        while (remaining.TryDequeue(out var argument))
            options.Apply(argument, remaining);

        if (!options.RunsSpecification && !options.RunsGenerated)
            throw new ArgumentException("Specify either 'specification' or 'generated'. Omit both to run all cases.");
        return options;
    }

    public bool Includes(Suite suite) => _suiteNames.Length == 0 || _suiteNames.Contains(suite.Name);

    public bool IncludesCase(string name) => _casePattern is null || _casePattern.IsMatch(name);

    /// <summary>Returns a number that depends only on the name and the seed, so that a case is the same in every selection and process.</summary>
    public int GetSeed(string name)
    {
        // FNV-1a. String.GetHashCode differs between processes.
        var hash = 2166136261;
        foreach (var character in $"{Seed}:{name}")
            hash = unchecked((hash ^ character) * 16777619);
        return (int)(hash >> 1);
    }

    private static string[] ParseSuiteNames(string value)
    {
        var names = value.Split(',');
        var knownNames = SuiteCatalog.All.Select(suite => suite.Name).ToList();
        if (names.Except(knownNames).FirstOrDefault() is { } unknownName)
            throw new ArgumentException($"'{unknownName}' is not a suite. The suites are: {string.Join(", ", knownNames)}.");
        return names;
    }

    private static int ParseSeed(string value) =>
        int.TryParse(value, out var seed) ? seed : throw new ArgumentException($"'{value}' is not a valid seed. Specify an integer.");

    private void Apply(string argument, Queue<string> remaining)
    {
        switch (argument)
        {
            case "specification":
                RunsGenerated = false;
                break;
            case "generated":
                RunsSpecification = false;
                break;
            case "--all":
                RunsAllTests = true;
                break;
            case "--verbose":
                IsVerbose = true;
                break;
            case "--suite":
                _suiteNames = ParseSuiteNames(TakeValue());
                break;
            case "--case":
                _casePattern = new Regex(TakeValue());
                break;
            case "--seed":
                Seed = ParseSeed(TakeValue());
                break;
            default:
                throw new ArgumentException($"'{argument}' is not an option.");
        }

        string TakeValue() => remaining.TryDequeue(out var value) ? value : throw new ArgumentException($"{argument} requires a value.");
    }
}
