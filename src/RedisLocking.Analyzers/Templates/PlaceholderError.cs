using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using RedisLocking.Templates;

namespace RedisLocking.Analyzers.Templates;

/// <summary>Represents an error in a placeholder, and its probable correction if there is one.</summary>
internal sealed record PlaceholderError(string Description, string? Replacement = null)
{
    // The keys of the diagnostic properties that the code fix reads.
    public const string PlaceholderKey = "placeholder";
    public const string ReplacementKey = "replacement";

    /// <summary>Reports each invalid placeholder. Templates that can't be parsed are skipped, because RL0001 reports them.</summary>
    public static void Report(IEnumerable<TemplateLiteral> templates, Func<LockPlaceholder, PlaceholderError?> validate, Action<Diagnostic> report)
    {
        foreach (var template in templates)
        {
            var hasSyntaxError = TemplateParser.Parse(template.Text, out var parsed) is not null;
            if (hasSyntaxError)
                continue;
            foreach (var placeholder in parsed!.Placeholders)
            {
                if (validate(placeholder) is { } error)
                    report(error.ToDiagnostic(template, placeholder));
            }
        }
    }

    /// <summary>Formats the placeholder with a different source and path, and with its original modifiers.</summary>
    public static string Rewrite(LockPlaceholder placeholder, string? source, string path)
    {
        var sourcePrefix = source is null ? "" : $"{source}:";
        var modifiers = string.Concat(placeholder.Modifiers.Select(modifier => $"|{modifier}"));
        return $"{{{sourcePrefix}{path}{modifiers}}}";
    }

    private Diagnostic ToDiagnostic(TemplateLiteral template, LockPlaceholder placeholder)
    {
        var properties = ImmutableDictionary<string, string?>.Empty;
        if (Replacement is not null)
            properties = properties.Add(PlaceholderKey, placeholder.Text).Add(ReplacementKey, Replacement);

        // Clients can send an idempotency key that the handler doesn't read, so an error in a Key is only a suggestion.
        var severity = template.IsIdempotencyKey ? DiagnosticSeverity.Info : DiagnosticSeverity.Warning;
        var subject = $"The placeholder {placeholder.Text} of the lock template '{template.Text}'";
        return Diagnostic.Create(Rules.UnknownPlaceholder, template.Location, severity, additionalLocations: null, properties, subject, Description);
    }
}
