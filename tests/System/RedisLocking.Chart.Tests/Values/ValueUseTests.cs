using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Installations;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Values;

/// <summary>Tests that every chart value has an effect and is covered by a test installation.</summary>
public sealed partial class ValueUseTests(ChartTools tools)
{
    private static readonly Dictionary<string, JsonObject> Installations =
        Installation.All.ToDictionary(installation => installation.Key, installation => ValuesFile.Read(installation.Value.Values));

    /// <summary>The value paths to check. confirmUpgrade has an effect only in a cluster, so <c>tests/run.sh kubernetes</c> tests it.</summary>
    private static readonly string[] Paths = [.. ValuesFile.Defaults.Keys.Except(["confirmUpgrade"])];

    [Fact]
    public void Every_value_is_overridden_in_some_installation() =>
        Paths.Where(path => !Installations.Values.Any(values => ValuesFile.Contains(values, path))).ShouldBeEmpty();

    [Fact]
    public async Task Every_value_affects_the_rendered_output()
    {
        var ineffective = new ConcurrentBag<string>();
        var rendered = new ConcurrentDictionary<string, Task<string>>();
        await Parallel.ForEachAsync(Paths, async (path, _) =>
        {
            foreach (var (name, values) in Installations.Where(installation => ValuesFile.Contains(installation.Value, path)))
            {
                var withValue = await rendered.GetOrAdd(name, _ => RenderAsync(values));
                var withoutValue = await RenderAsync(ValuesFile.Without(values, path));
                if (withValue != withoutValue)
                    return;
            }
            ineffective.Add(path);
        });

        ineffective.ShouldBeEmpty();
    }

    /// <summary>Returns the rendered output without its randomly generated parts, followed by any errors.</summary>
    private async Task<string> RenderAsync(JsonObject values)
    {
        var result = await tools.TryRenderAsync(values.ToJsonString());
        var output = GeneratedSecretRegex().Replace(result.Output, "");
        return KeysFileRegex().Replace(output, file => RemoveGeneratedHash(file.Groups[1].Value)) + result.Errors;
    }

    private static string RemoveGeneratedHash(string base64KeysFile)
    {
        var keys = JsonNode.Parse(Convert.FromBase64String(base64KeysFile))!;
        foreach (var key in keys["ApiKeys"]!.AsArray().Where(key => key!["Name"]!.ToString() == "admin"))
            key!.AsObject().Remove("Hash");
        return keys.ToJsonString();
    }

    [GeneratedRegex("^  (redis-password|admin-key): .*$", RegexOptions.Multiline)]
    private static partial Regex GeneratedSecretRegex();

    [GeneratedRegex("(?<=^  keys.json: )(.*)$", RegexOptions.Multiline)]
    private static partial Regex KeysFileRegex();
}
