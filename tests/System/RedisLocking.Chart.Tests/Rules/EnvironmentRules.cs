using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Rules;

/// <summary>Checks that each environment variable is set once, refers only to previous variables, and contains no literal password.</summary>
internal static partial class EnvironmentRules
{
    public static IEnumerable<string> Find(RenderedChart chart) => chart.Pods.SelectMany(pod => pod.Containers).SelectMany(Find);

    private static IEnumerable<string> Find(Container container)
    {
        var defined = new HashSet<string>();
        foreach (var variable in container.Environment)
        {
            var name = variable.Text("name")!;
            var value = variable.Text("value") ?? "";
            var referencedNames = ExpansionRegex().Matches(value).Select(match => match.Groups[1].Value);
            foreach (var undefinedName in referencedNames.Where(referencedName => !defined.Contains(referencedName)))
                yield return $"{name} of {container} expands {undefinedName}, which is not set above it";
            if (PlainPasswordRegex().IsMatch(value))
                yield return $"{name} of {container} holds a password";
            if (!defined.Add(name))
                yield return $"{name} of {container} is set twice";
        }
    }

    // Matches a reference to another variable: $(REDIS_PASSWORD)
    [GeneratedRegex(@"\$\(([A-Za-z0-9_]+)\)")]
    private static partial Regex ExpansionRegex();

    // Matches password=secret, but not password=$(REDIS_PASSWORD).
    [GeneratedRegex(@"password=(?!\$\()", RegexOptions.IgnoreCase)]
    private static partial Regex PlainPasswordRegex();
}
