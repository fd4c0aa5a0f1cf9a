using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Optimistic;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Creates groups of entries.</summary>
public static class VersionGroupExtensions
{
    /// <summary>
    /// A group of entries that share a version. Every change of a member raises the version of the group. An order and
    /// its lines, for example, then change as one, whichever of them is read or written.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="name">The name of the group, without braces.</param>
    [SuppressMessage("Naming", "CA1716", Justification = "Group is the usual word.")]
    public static VersionGroup Group(this IVersionedStore store, string name)
    {
        ArgumentNullException.ThrowIfNull(store);
        return new VersionGroup(store, VersionGroup.CheckedName(name));
    }
}

/// <summary>
/// A group of entries. An entry is a member if its key contains the group's name in the first pair of braces:
/// <c>{order:42}</c>, <c>{order:42}:line:1</c>. Because the key decides, no change of a member can leave the group's
/// version as it was.
/// </summary>
public sealed class VersionGroup
{
    private readonly IVersionedStore _store;

    internal VersionGroup(IVersionedStore store, string name) => (_store, Name) = (store, name);

    /// <summary>The name of the group.</summary>
    public string Name { get; }

    /// <summary>The key of a member: <c>{name}:member</c>.</summary>
    public string Key(string member) => EntryKey.Checked($"{{{Name}}}:{EntryKey.Checked(member, "member", nameof(member))}");

    /// <summary>Reads members and the version of the group at one moment.</summary>
    /// <param name="members">The members, as for <see cref="Key"/>.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    public async ValueTask<GroupSnapshot> ReadAsync(IReadOnlyList<string> members, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(members);
        var reply = await _store.ExecuteAsync(
            new TransactionRequest([], [Operation.GetGroup(Name), .. members.Select(member => Operation.Get(Key(member)))], []), cancellationToken).ConfigureAwait(false);
        return new GroupSnapshot(reply.Replies[0].GroupVersion, [.. reply.Replies.Skip(1).Select(one => one.Entry)], members, _store.SerializerOptions);
    }

    /// <summary>Gets the version of the group, which is the revision of the last change of a member. Returns 0 if the group has no members.</summary>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    public async ValueTask<long> GetVersionAsync(CancellationToken cancellationToken = default) =>
        (await ReadAsync([], cancellationToken).ConfigureAwait(false)).Version;

    /// <summary>Changes members if the group still has the expected version. Either all changes are made, or none.</summary>
    /// <param name="expectedVersion">The version in a <see cref="GroupSnapshot"/>. 0 if the group has no members yet.</param>
    /// <param name="changes">
    /// The changes, with keys from <see cref="Key"/>: <see cref="EntryChange.Put{T}(string, T)"/> or
    /// <see cref="EntryChange.Delete"/>. The versions that they expect are checked too.
    /// </param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <returns>The new version of the group.</returns>
    /// <exception cref="VersionConflictException">A member has changed. The exception names the group, and the member that was changed last.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="ArgumentException">A change concerns an entry that is not a member.</exception>
    public async ValueTask<long> ChangeAsync(long expectedVersion, IReadOnlyList<EntryChange> changes, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(changes);
        var expected = Expected.Version(expectedVersion);
        if (changes.FirstOrDefault(change => EntryNames.GroupOf(change.Key) != Name) is { } other)
            throw new ArgumentException($"'{Printable.Text(other.Key)}' is not a member of the group '{Printable.Text(Name)}': a member's key begins with '{{{Printable.Text(Name)}}}'.", nameof(changes));

        var made = changes.Select(change => change.Make(_store.SerializerOptions)).ToList();
        var reply = await _store.ExecuteAsync(
            new TransactionRequest(
                [Compare.Group(Name).Equal(expectedVersion), .. changes.Zip(made, (change, one) => one.Expected.On(change.Key)).OfType<Comparison>()],
                [.. made.Select(one => one.Operation), Operation.GetGroup(Name)],
                [Operation.GetGroup(Name), .. changes.Select(change => Operation.Get(change.Key))]),
            cancellationToken).ConfigureAwait(false);
        if (reply.Succeeded)
        {
            for (var index = 0; index < changes.Count; index++)
                changes[index].SetVersion(reply.Replies[index], _store.SerializerOptions);
            return reply.Replies[^1].GroupVersion;
        }

        var conflicts = changes.Select((change, index) => new VersionConflict(change.Key, made[index].Expected, reply.Replies[index + 1].Entry))
            .Where(conflict => !conflict.Expected.IsMetBy(conflict.Current));
        throw new VersionConflictException(
            [.. reply.Replies[0].GroupVersion != expectedVersion ? [new VersionConflict(Name, expected, Current(reply.Replies[0].GroupVersion)) { IsGroup = true, ChangedMember = reply.Replies[0].ChangedMember }] : (VersionConflict[])[], .. conflicts]);
    }

    internal static string CheckedName(string name)
    {
        EntryKey.Checked(name, "group's name", nameof(name));
        return name.AsSpan().IndexOfAny('{', '}') < 0
            ? name
            : throw new ArgumentException($"A group's name must not contain braces, because braces enclose it in the keys of its members; this one is '{Printable.Text(name, 64)}'.", nameof(name));
    }

    // A group has no value of its own.
    private StoredEntry? Current(long version) => version == 0 ? null : new StoredEntry(Name, default, version, 0, version);
}
