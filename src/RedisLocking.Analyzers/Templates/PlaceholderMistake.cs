using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using RedisLocking.Templates;

namespace RedisLocking.Analyzers.Templates;

/// <summary>A mistake in a placeholder, and the probable correction, if there is one.</summary>
internal sealed record PlaceholderMistake(string What, string? Replacement = null)
{
    /// <summary>The keys of the diagnostic properties that the code fix reads.</summary>
    public const string PlaceholderKey = "placeholder";
    public const string ReplacementKey = "replacement";

    /// <summary>Reports each wrong placeholder. RL0001 reports templates that cannot be parsed.</summary>
    public static void Report(IEnumerable<WrittenTemplate> templates, Func<LockPlaceholder, PlaceholderMistake?> find, Action<Diagnostic> report)
    {
        foreach (var template in templates)
        {
            if (TemplateParser.Parse(template.Text, out var parsed) is not null)
                continue;
            foreach (var placeholder in parsed!.Placeholders)
            {
                if (find(placeholder) is { } mistake)
                    report(mistake.ToDiagnostic(template, placeholder));
            }
        }
    }

    /// <summary>Writes the placeholder with another source and path, and with its modifiers.</summary>
    public static string Rewrite(LockPlaceholder placeholder, string? source, string path) =>
        $"{{{(source is null ? "" : $"{source}:")}{path}{string.Concat(placeholder.Modifiers.Select(modifier => $"|{modifier}"))}}}";

    private Diagnostic ToDiagnostic(WrittenTemplate template, LockPlaceholder placeholder)
    {
        var properties = ImmutableDictionary<string, string?>.Empty;
        if (Replacement is not null)
            properties = properties.Add(PlaceholderKey, placeholder.Text).Add(ReplacementKey, Replacement);
        var severity = template.IsKey ? DiagnosticSeverity.Info : DiagnosticSeverity.Warning;
        var subject = $"The placeholder {placeholder.Text} of the lock template '{template.Text}'";
        return Diagnostic.Create(Rules.UnknownPlaceholder, template.Location, severity, additionalLocations: null, properties, subject, What);
    }
}
