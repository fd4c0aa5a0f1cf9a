namespace RedisLocking.Optimistic;

/// <summary>
/// Marks a <see langword="long"/> property of your type that contains the version of an entry. Reading an entry sets the property.
/// <c>PutAsync(key, value)</c> and puts in a transaction write only if the entry still has this version, and then update the property. A version
/// of 0 means that the entry must not exist. The stored JSON omits the property, or contains 0 for it.
/// </summary>
/// <remarks>
/// <para>
/// If the property has a setter, it is updated on the object that was written. If it can only be set at creation
/// (<see langword="init"/> or a record's parameter), <c>PutAsync</c> and <c>Op.Put</c> return an entry with a copy that
/// has the new version.
/// </para>
/// <para>
/// The property and its accessors can be non-public, and the value can be passed as <see cref="object"/>, an interface or a
/// base class. If the store can't get or set the property, the first use of the type throws <see cref="InvalidOperationException"/>.
/// With Native AOT, the store can find only the properties in a source-generated JSON contract.
/// The attribute can't be used in the case of a union, whose write throws the same exception.
/// </para>
/// <para>
/// The property must be an instance property with a getter and a <c>set</c> or <c>init</c> accessor, and can have <c>[JsonIgnore]</c>. A
/// constructor parameter can replace the accessor if the property is serialized and you pass the value as its own type. If you pass the value as
/// an interface or a base class, only that type's properties are serialized, unless you use <c>[JsonDerivedType]</c>.
/// </para>
/// </remarks>
[AttributeUsage(AttributeTargets.Property)]
public sealed class VersionAttribute : Attribute;
