using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Generates a table for each meter. The instruments are read from the source code, because some exist only in a running service.</summary>
internal static partial class MetricsPage
{
    public const string Path = "docs/reference/metrics.md";
    public const string DataFile = "tests/RedisLocking.Repository.Tests/Reference/metric-tags.txt";

    private static readonly Dictionary<string, string> TypesByMethod = new()
    {
        ["CreateCounter"] = "Counter",
        ["CreateObservableCounter"] = "Counter",
        ["CreateUpDownCounter"] = "Up-down counter",
        ["CreateObservableUpDownCounter"] = "Up-down counter",
        ["CreateGauge"] = "Gauge",
        ["CreateObservableGauge"] = "Gauge",
        ["CreateHistogram"] = "Histogram",
    };

    public static IReadOnlyList<Instrument> Instruments { get; } =
        [.. RepositoryFiles.Find("src", "*.cs").GroupBy(GetProjectName, RepositoryFiles.Read).SelectMany(FindInstruments)];

    public static IReadOnlyDictionary<string, string> Tags { get; } =
        Entry().Matches(RepositoryRoot.Read(DataFile)).ToDictionary(entry => entry.Groups["instrument"].Value, entry => entry.Groups["tags"].Value.Trim());

    public static IEnumerable<string> Generate() => Instruments
        .OrderBy(instrument => instrument.Meter, StringComparer.Ordinal)
        .ThenBy(instrument => instrument.Name, StringComparer.Ordinal)
        .GroupBy(instrument => instrument.Meter, CreateRow)
        .SelectMany(meter => (string[])[$"## {meter.Key}", GeneratedPage.Table(["Instrument", "Type", "Unit", "Description", "Tags"], meter)]);

    private static string GetProjectName(string path) => path.Split('/')[1];

    private static string[] CreateRow(Instrument instrument) =>
        [$"`{instrument.Name}`", instrument.Type, instrument.Unit, instrument.Description, Tags.GetValueOrDefault(instrument.Name, "")];

    private static IEnumerable<Instrument> FindInstruments(IEnumerable<string> projectSources) =>
        from source in projectSources
        where TypesByMethod.Keys.Any(method => source.Contains(method, StringComparison.Ordinal))
        from call in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().OfType<InvocationExpressionSyntax>()
        let method = (call.Expression as MemberAccessExpressionSyntax)?.Name.Identifier.Text ?? ""
        where TypesByMethod.ContainsKey(method)
        let strings = GetStringArguments(call) // The name, the optional unit, and the description.
        where strings[0].StartsWith("redislocking.", StringComparison.Ordinal)
        let unit = strings.Length == 3 ? $"`{strings[1]}`" : ""
        select new Instrument(FindMeter(projectSources), Name: strings[0], TypesByMethod[method], unit, Description: strings[^1]);

    private static string[] GetStringArguments(InvocationExpressionSyntax call) =>
        [.. call.ArgumentList.Arguments.Select(argument => argument.Expression).OfType<LiteralExpressionSyntax>().Select(literal => literal.Token.ValueText)];

    private static string FindMeter(IEnumerable<string> projectSources) =>
        projectSources.SelectMany(source => MeterName().Matches(source)).ShouldHaveSingleItem("A project must define one meter.").Groups["name"].Value;

    [GeneratedRegex("""(const string MeterName = |Meter Meter = new\()"(?<name>[\w.]+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex MeterName();

    [GeneratedRegex(@"^(?<instrument>redislocking\.[a-z._]+):(?<tags>.*)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Entry();

    internal sealed record Instrument(string Meter, string Name, string Type, string Unit, string Description);
}
