using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace RedisLocking.Optimistic.Tests.Values;

/// <summary>Generates values by nesting types that hold their content in different ways.</summary>
internal static class Shapes
{
    private static readonly Type[] Restored =
    [
        typeof(Settable<>), typeof(Positional<>), typeof(PrivateSetter<>), typeof(InheritedSetter<>), typeof(StructWithPrivateSetter<>), typeof(WithTuple<>),
        typeof(GetOnlyList<>), typeof(PresetList<>), typeof(GetOnlySet<>), typeof(GetOnlyDictionary<>), typeof(RecordWithList<>), typeof(ListOverField<>),
        typeof(IncludedField<>), typeof(WithDerivedMembers<>), typeof(WithArray<>), typeof(ProtobufMessage<>),
    ];

    private static readonly Type[] Unrestorable =
    [
        typeof(PublicField<>), typeof(GetOnly<>), typeof(ReadOnlyView<>), typeof(GetOnlyQueue<>), typeof(WithStack<>), typeof(Sliced<>), typeof(GeneratedId<>),
    ];

    internal interface IShape
    {
        /// <summary>Returns all data of the value, without using the serializer.</summary>
        IEnumerable<object?> GetContent();
    }

    /// <summary>Returns a value, and whether it consists only of shapes that the store must accept.</summary>
    public static (object Value, bool IsRestorable) Generate(Random random)
    {
        object value = random.Next(4) switch
        {
            0 => random.Next(1, 1000),
            1 => $"text {random.Next()}",
            2 => random.Next(1, 1000) / 8m,
            _ => DateTimeOffset.UnixEpoch.AddSeconds(random.Next()),
        };
        var isRestorable = true;
        for (var depth = random.Next(1, 5); depth > 0; depth--)
        {
            var shapes = random.Next(6) == 0 ? Unrestorable : Restored;
            isRestorable &= shapes == Restored;
            var type = shapes[random.Next(shapes.Length)].MakeGenericType(value.GetType());
            value = type.GetMethod("Of")!.Invoke(obj: null, [value])!;
        }

        return (value, isRestorable);
    }

    /// <summary>Returns the types and the data of a value and its nested values.</summary>
    public static IEnumerable<object?> Flatten(object? value) => value switch
    {
        IShape shape => [shape.GetType(), .. shape.GetContent().SelectMany(Flatten)],
        ITuple tuple => [.. Enumerable.Range(0, tuple.Length).SelectMany(index => Flatten(tuple[index]))],
        _ => [value],
    };

    internal class Settable<T> : IShape
    {
        public T? Content { get; set; }

        public static Settable<T> Of(T content) => new() { Content = content };

        public virtual IEnumerable<object?> GetContent() => [Content];
    }

    internal sealed record Positional<T>(T Content) : IShape
    {
        public static Positional<T> Of(T content) => new(content);

        public IEnumerable<object?> GetContent() => [Content];
    }

    internal class PrivateSetter<T> : IShape
    {
        public T? Content { get; private set; }

        public static PrivateSetter<T> Of(T content) => new() { Content = content };

        public void Change(T content) => Content = content;

        public IEnumerable<object?> GetContent() => [Content];
    }

    internal sealed class InheritedSetter<T> : PrivateSetter<T>
    {
        public static new InheritedSetter<T> Of(T content)
        {
            var value = new InheritedSetter<T>();
            value.Change(content);
            return value;
        }
    }

    internal struct StructWithPrivateSetter<T> : IShape
    {
        public T Content { get; private set; }

        public static StructWithPrivateSetter<T> Of(T content) => new() { Content = content };

        public readonly IEnumerable<object?> GetContent() => [Content];
    }

    internal sealed record WithTuple<T>((T Content, int Count) Pair, (int, int, int, int, int, int, int, string)? Long) : IShape
    {
        public static WithTuple<T> Of(T content) => new((content, 5), (1, 2, 3, 4, 5, 6, 7, "rest"));

        public IEnumerable<object?> GetContent() => [Pair, Long];
    }

    internal sealed class GetOnlyList<T> : IShape
    {
        public List<T> Items { get; } = [];

        public static GetOnlyList<T> Of(T content) => new() { Items = { content, content } };

        public IEnumerable<object?> GetContent() => Items.Cast<object?>();
    }

    internal sealed class PresetList<T> : IShape
    {
        public Collection<T?> Items { get; } = [default];

        public static PresetList<T> Of(T content) => new() { Items = { content } };

        public IEnumerable<object?> GetContent() => Items.Cast<object?>();
    }

    internal sealed class GetOnlySet<T> : IShape
    {
        public ISet<T> Items { get; } = new HashSet<T>();

        public static GetOnlySet<T> Of(T content) => new() { Items = { content } };

        public IEnumerable<object?> GetContent() => Items.Cast<object?>();
    }

    internal sealed class GetOnlyDictionary<T> : IShape
    {
        public Dictionary<string, T> Items { get; } = new(StringComparer.OrdinalIgnoreCase);

        public static GetOnlyDictionary<T> Of(T content) => new() { Items = { ["Key"] = content } };

        public IEnumerable<object?> GetContent() => [Items.Count, Items.GetValueOrDefault("KEY")];
    }

    internal sealed record RecordWithList<T>(string Name) : IShape
    {
        public List<T> Items { get; } = [];

        public static RecordWithList<T> Of(T content) => new("name") { Items = { content } };

        public IEnumerable<object?> GetContent() => [Name, .. Items.Cast<object?>()];
    }

    internal sealed class ListOverField<T> : IShape
    {
        private readonly List<T> _items = [];

        public IList<T> Items => _items;

        public static ListOverField<T> Of(T content) => new() { Items = { content } };

        public IEnumerable<object?> GetContent() => _items.Cast<object?>();
    }

    /// <summary>Has a repeated field and a map, in the form that the Protocol Buffers compiler generates.</summary>
    [SuppressMessage("Style", "IDE1006", Justification = "The generated field names end with an underscore.")]
    internal sealed class ProtobufMessage<T> : IShape
    {
        private readonly List<T> lineItems_ = [];
        private readonly Dictionary<string, int> counts_ = [];

        public List<T> LineItems => lineItems_;

        public Dictionary<string, int> Counts => counts_;

        public static ProtobufMessage<T> Of(T content) => new() { LineItems = { content }, Counts = { ["lamp"] = 2 } };

        public IEnumerable<object?> GetContent() => [.. lineItems_, .. counts_];
    }

    internal sealed class IncludedField<T> : IShape
    {
        [JsonInclude]
        public T? Content;

        public static IncludedField<T> Of(T content) => new() { Content = content };

        public IEnumerable<object?> GetContent() => [Content];
    }

    internal sealed class WithDerivedMembers<T>(List<T> items) : IShape
    {
        public List<T> Items { get; } = items;

        public ReadOnlyCollection<T> View { get; } = items.AsReadOnly();

        public int Count => Items.Count;

        public Guid Nonce => Items.Count > 0 ? Guid.NewGuid() : Guid.Empty;

        public static WithDerivedMembers<T> Of(T content) => new([content]);

        public IEnumerable<object?> GetContent() => [Count, .. View.Cast<object?>()];
    }

    internal sealed record WithArray<T>(T[] Items) : IShape
    {
        public static WithArray<T> Of(T content) => new([content]);

        public IEnumerable<object?> GetContent() => Items.Cast<object?>();
    }

    internal sealed class PublicField<T> : IShape
    {
        public T? Content;

        public static PublicField<T> Of(T content) => new() { Content = content };

        public IEnumerable<object?> GetContent() => [Content];
    }

    internal sealed class GetOnly<T> : IShape
    {
        public GetOnly()
        {
        }

        private GetOnly(T content) => Content = content;

        public T? Content { get; }

        public static GetOnly<T> Of(T content) => new(content);

        public IEnumerable<object?> GetContent() => [Content];
    }

    internal sealed class ReadOnlyView<T> : IShape
    {
        private readonly List<T> _items = [];

        public IReadOnlyList<T> Items => _items.AsReadOnly();

        public static ReadOnlyView<T> Of(T content) => new() { _items = { content } };

        public IEnumerable<object?> GetContent() => _items.Cast<object?>();
    }

    internal sealed class GetOnlyQueue<T> : IShape
    {
        public Queue<T> Items { get; } = new();

        public static GetOnlyQueue<T> Of(T content)
        {
            var value = new GetOnlyQueue<T>();
            value.Items.Enqueue(content);
            return value;
        }

        public IEnumerable<object?> GetContent() => Items.Cast<object?>();
    }

    // The serializer reverses a stack.
    internal sealed record WithStack<T>(Stack<T?> Items) : IShape
    {
        public static WithStack<T> Of(T content) => new(new Stack<T?>([default, content]));

        public IEnumerable<object?> GetContent() => Items.Cast<object?>();
    }

    internal sealed record Sliced<T>(Settable<int> Base) : IShape
    {
        public static Sliced<T> Of(T content) => new(new Derived<T> { Extra = content });

        public IEnumerable<object?> GetContent() => [Base];
    }

    internal sealed record GeneratedId<T>(T Content) : IShape
    {
        public Guid Id { get; } = Guid.NewGuid();

        public static GeneratedId<T> Of(T content) => new(content);

        public IEnumerable<object?> GetContent() => [Id, Content];
    }

    internal sealed class Derived<T> : Settable<int>
    {
        public T? Extra { get; set; }

        public override IEnumerable<object?> GetContent() => [Content, Extra];
    }
}
