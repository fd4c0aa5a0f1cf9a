using System.Diagnostics.CodeAnalysis;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Provides extension methods for groups of entries.</summary>
public static class VersionGroupExtensions
{
    /// <summary>
    /// Returns a group of entries that share a version. Every change to a member increases the version of the group. For example, an order
    /// and its lines can be versioned as a unit, regardless of which of them is read or written.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="name">The name of the group, without braces.</param>
    [SuppressMessage("Naming", "CA1716", Justification = "Group is the usual word.")]
    public static VersionGroup Group(this IVersionedStore store, string name)
    {
        ArgumentNullException.ThrowIfNull(store);
        return new VersionGroup(store, VersionGroup.ValidateName(name));
    }
}

/// <summary>
/// Represents a group of entries. An entry is a member if the first pair of braces in its key contains the group name, as in
/// <c>{order:42}</c> or <c>{order:42}:line:1</c>. Because the key determines membership, every change to a member updates the version of
/// the group.
/// </summary>
public sealed class VersionGroup
{
    private readonly IVersionedStore _store;

    internal VersionGroup(IVersionedStore store, string name)
    {
        _store = store;
        Name = name;
    }

    /// <summary>Gets the name of the group.</summary>
    public string Name { get; }

    /// <summary>Returns the key of a member, in the format <c>{name}:member</c>.</summary>
    public string Key(string member)
    {
        EntryKey.Validate(member, "member", nameof(member));
        return EntryKey.Validate($"{{{Name}}}:{member}");
    }

    /// <summary>Atomically reads members and the version of the group.</summary>
    /// <param name="members">The member names, as passed to <see cref="Key"/>.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    public async ValueTask<GroupSnapshot> ReadAsync(IReadOnlyList<string> members, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(members);
        var memberReads = members.Select(member => Operation.Get(Key(member)));
        var request = new TransactionRequest(comparisons: [], then: [Operation.GetGroup(Name), .. memberReads], otherwise: []);
        var reply = await _store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        StoredEntry?[] entries = [.. reply.Replies.Skip(1).Select(result => result.Entry)];
        return new GroupSnapshot(reply.Replies[0].GroupVersion, entries, members, _store.SerializerOptions);
    }

    /// <summary>Gets the version of the group, which is the revision of the last change of a member. Returns 0 if the group has no members.</summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    public async ValueTask<long> GetVersionAsync(CancellationToken cancellationToken = default)
    {
        var snapshot = await ReadAsync([], cancellationToken).ConfigureAwait(false);
        return snapshot.Version;
    }

    /// <summary>Changes members if the group still has the expected version. Either all changes are made, or none.</summary>
    /// <param name="expectedVersion">The version from a <see cref="GroupSnapshot"/>, or 0 if the group has no members yet.</param>
    /// <param name="changes">
    /// The changes, with keys from <see cref="Key"/>: <see cref="EntryChange.Put{T}(string, T)"/> or
    /// <see cref="EntryChange.Delete"/>. The versions that they expect are checked too.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <returns>The new version of the group.</returns>
    /// <exception cref="VersionConflictException">
    /// A member has changed. The exception identifies the group and the member that was changed last.
    /// </exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">A change targets an entry that isn't a member.</exception>
    public async ValueTask<long> ChangeAsync(long expectedVersion, IReadOnlyList<EntryChange> changes, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(changes);
        var expected = Expected.Version(expectedVersion);
        ThrowIfNotMembers(changes);

        var batch = new ChangeBatch(changes, _store.SerializerOptions);
        var request = new TransactionRequest(
            [Compare.Group(Name).Equal(expectedVersion), .. batch.GetComparisons()],
            then: [.. batch.GetWrites(), Operation.GetGroup(Name)],
            otherwise: [Operation.GetGroup(Name), .. batch.GetReads()]);
        var reply = await _store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        if (reply.Succeeded)
        {
            batch.SetVersions(reply.Replies);
            return reply.Replies[^1].GroupVersion;
        }

        var group = reply.Replies[0];
        var entryConflicts = batch.FindConflicts([.. reply.Replies.Skip(1)]);
        if (group.GroupVersion == expectedVersion)
            throw new VersionConflictException([.. entryConflicts]);

        var groupConflict = new VersionConflict(Name, expected, CreateGroupEntry(group.GroupVersion)) { IsGroup = true, ChangedMember = group.ChangedMember };
        throw new VersionConflictException([groupConflict, .. entryConflicts]);
    }

    internal static string ValidateName(string name)
    {
        EntryKey.Validate(name, "group name", nameof(name));
        if (name.AsSpan().ContainsAny('{', '}'))
        {
            var quotedName = Printable.Escape(name, EntryKey.MaxQuotedLength);
            throw new ArgumentException(
                $"A group name must not contain braces, because braces enclose it in the keys of its members; this one is '{quotedName}'.", nameof(name));
        }

        return name;
    }

    private void ThrowIfNotMembers(IReadOnlyList<EntryChange> changes)
    {
        var nonMember = changes.FirstOrDefault(change => EntryNames.FindGroup(change.Key) != Name);
        if (nonMember is not null)
        {
            throw new ArgumentException(
                $"'{Printable.Escape(nonMember.Key)}' is not a member of the group '{Printable.Escape(Name)}'. "
                + $"The key of a member must start with '{{{Printable.Escape(Name)}}}'.",
                nameof(changes));
        }
    }

    // VersionConflict describes the current state as an entry. A group has a version but no value, so create a placeholder entry for it.
    private StoredEntry? CreateGroupEntry(long version) =>
        version == 0 ? null : new StoredEntry(Name, Value: default, version, CreateRevision: 0, ModifyRevision: version);
}
