using System.Collections.Concurrent;

namespace DuplicateRegistrations.Registrations;

/// <summary>Counts the responses to the registration requests of one run.</summary>
internal sealed class Answers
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

    public int All => Created + Conflicts + AlreadyRegistered + Unexpected;

    /// <summary>Gets the number of unexpected responses by description.</summary>
    public ConcurrentDictionary<string, int> Surprises { get; } = new(StringComparer.Ordinal);

    public void Add(Answer answer)
    {
        switch (answer.Kind)
        {
            case AnswerKind.Created:
                Interlocked.Increment(ref _created);
                break;
            case AnswerKind.InProgress:
                Interlocked.Increment(ref _conflicts);
                break;
            case AnswerKind.AlreadyRegistered:
                Interlocked.Increment(ref _alreadyRegistered);
                break;
            default:
                Interlocked.Increment(ref _unexpected);
                Surprises.AddOrUpdate(answer.Description, 1, (_, count) => count + 1);
                break;
        }
    }
}

internal enum AnswerKind
{
    Created,
    InProgress,
    AlreadyRegistered,
    Unexpected,
}

internal readonly record struct Answer(AnswerKind Kind, string Description);
