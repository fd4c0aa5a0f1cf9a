using System.Collections.Concurrent;

namespace DuplicateRegistrations.Registrations;

/// <summary>Counts the responses to the registration requests of one run.</summary>
internal sealed class ResponseCounts
{
    private int _created;
    private int _conflicts;
    private int _alreadyRegistered;
    private int _unexpected;

    /// <summary>Gets the number of 201 responses.</summary>
    public int Created => _created;

    /// <summary>Gets the number of 409 responses caused by a concurrent registration of the same name.</summary>
    public int Conflicts => _conflicts;

    /// <summary>Gets the number of 409 responses caused by an existing user.</summary>
    public int AlreadyRegistered => _alreadyRegistered;

    /// <summary>Gets the number of other responses and failed requests.</summary>
    public int Unexpected => _unexpected;

    public int Total => Created + Conflicts + AlreadyRegistered + Unexpected;

    /// <summary>Gets the number of unexpected responses by description.</summary>
    public ConcurrentDictionary<string, int> UnexpectedByDescription { get; } = new(StringComparer.Ordinal);

    public void Add(RegistrationOutcome outcome)
    {
        switch (outcome.Kind)
        {
            case OutcomeKind.Created:
                Interlocked.Increment(ref _created);
                break;
            case OutcomeKind.InProgress:
                Interlocked.Increment(ref _conflicts);
                break;
            case OutcomeKind.AlreadyRegistered:
                Interlocked.Increment(ref _alreadyRegistered);
                break;
            default:
                Interlocked.Increment(ref _unexpected);
                UnexpectedByDescription.AddOrUpdate(outcome.Description, 1, (_, count) => count + 1);
                break;
        }
    }
}

internal enum OutcomeKind
{
    Created,
    InProgress,
    AlreadyRegistered,
    Unexpected,
}

internal readonly record struct RegistrationOutcome(OutcomeKind Kind, string Description);
