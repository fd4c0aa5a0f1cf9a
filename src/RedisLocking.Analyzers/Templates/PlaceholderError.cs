using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using RedisLocking.Core.Requests.Policies;
using RedisLocking.Templates;

namespace RedisLocking.Analyzers.Templates;

/// <summary>Represents an error in a placeholder, and its probable correction if there is one.</summary>
internal sealed record PlaceholderError(string Description, PlaceholderCorrection? Correction = null)
{
    // The keys of the diagnostic properties that the code fix reads.
    public const string PlaceholderKey = "placeholder";
    public const string ReplacementKey = "replacement";
    public const string NameKey = "name";
    public const string ReplacementNameKey = "replacementName";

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

    private Diagnostic ToDiagnostic(TemplateLiteral template, LockPlaceholder placeholder)
    {
        var properties = ImmutableDictionary<string, string?>.Empty;
        var description = Description;
        if (Correction is not null)
        {
            var replacement = Correction.Format(placeholder);
            description += $"; write {replacement}";
            properties = properties
                .Add(PlaceholderKey, placeholder.Text)
                .Add(ReplacementKey, replacement)
                .Add(NameKey, PlaceholderCorrection.FormatName(placeholder.Source, placeholder.Path))
                .Add(ReplacementNameKey, Correction.Name);
        }

        // Clients can send an idempotency key that the handler doesn't read, so an error in a Key is only a suggestion.
        var severity = template.IsIdempotencyKey ? DiagnosticSeverity.Info : DiagnosticSeverity.Warning;
        var subject = $"The placeholder {placeholder.Text} of the lock template '{template.Text}'";
        return Diagnostic.Create(Rules.UnknownPlaceholder, template.Location, severity, additionalLocations: null, properties, subject, description);
    }
}
